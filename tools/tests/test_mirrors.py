"""Which mirror the builds use. apt is the real one, and the archives are on a local server."""

import hashlib
import shutil
import subprocess
import threading
from functools import partial
from http.server import SimpleHTTPRequestHandler, ThreadingHTTPServer

import pytest

from tools import mirrors
from tools.images import base, host

pytestmark = pytest.mark.skipif(not shutil.which("apt-get"), reason="needs apt")

# The path of a suite on the server -> its fields Origin and Label.
ARCHIVES = {
    "private/dists/trixie": ("Debian", "Debian"),
    "private-security/dists/trixie-security": ("Debian", "Debian-Security"),
    "ubuntu/dists/noble": ("Ubuntu", "Ubuntu"),
    "yarn/debian/dists/stable": ("yarn", "yarn-stable"),
    "docker/debian/dists/trixie": ("Docker", "Docker CE"),
    "vpn/debian/dists/trixie": ("Tailscale", "Tailscale"),
}
VENDORS = [
    "deb [trusted=yes] SERVER/yarn/debian/ stable main",
    "deb [trusted=yes] SERVER/docker/debian trixie stable",
    "deb [trusted=yes] SERVER/vpn/debian trixie main",
    "deb [trusted=yes] SERVER/gone/debian trixie main",
]
DEBIAN = "Types: deb\nURIs: SERVER/private\nSuites: trixie\nComponents: main\nTrusted: yes\n"
SECURITY = DEBIAN.replace("private", "private-security").replace("trixie", "trixie-security")
MACHINES = {
    "Debian with a private mirror": (f"{SECURITY}\n{DEBIAN}", "SERVER/private"),
    "that mirror is switched off": (f"{DEBIAN}Enabled: no\n", mirrors.DEBIAN),
    "only security updates": (SECURITY, mirrors.DEBIAN),
    "Ubuntu": (DEBIAN.replace("private", "ubuntu").replace("trixie", "noble"), mirrors.DEBIAN),
    "a cloud image": (DEBIAN.replace("SERVER/private", "mirror+file:/no.list"), mirrors.DEBIAN),
}


class Quiet(SimpleHTTPRequestHandler):
    def log_message(self, *_):
        pass


@pytest.fixture(scope="module")
def server(tmp_path_factory):
    folder = tmp_path_factory.mktemp("archives")
    index = "Package: hello\nVersion: 1\nArchitecture: amd64\n"
    entry = f"{hashlib.sha256(index.encode()).hexdigest()} {len(index)} main/binary-amd64/Packages"
    for path, (origin, label) in ARCHIVES.items():
        (folder / path / "main/binary-amd64").mkdir(parents=True)
        (folder / path / "main/binary-amd64/Packages").write_text(index)
        release = f"Origin: {origin}\nLabel: {label}\nComponents: main\nSHA256:\n {entry}\n"
        (folder / path / "Release").write_text(release)
    with ThreadingHTTPServer(("127.0.0.1", 0), partial(Quiet, directory=folder)) as running:
        threading.Thread(target=running.serve_forever, args=(0.01,)).start()
        yield f"http://127.0.0.1:{running.server_port}"
        running.shutdown()


@pytest.fixture
def machine(server, tmp_path, monkeypatch):
    """A function that gives apt the vendors' sources, and after them the sources in a text."""

    def set_up(sources, settings=""):
        for name in ("sources.list.d", "lists/partial", "apt.conf.d"):
            (tmp_path / name).mkdir(parents=True)
        (tmp_path / "sources.list").write_text("\n".join(VENDORS).replace("SERVER", server))
        (tmp_path / "sources.list.d/system.sources").write_text(sources.replace("SERVER", server))
        (tmp_path / "config").write_text(
            f'Dir::Etc "{tmp_path}"; Dir::State::Lists "{tmp_path}/lists"; Dir::Cache "{tmp_path}";'
            ' Dir::State::Status "/dev/null"; APT::Architecture "amd64"; Acquire::Retries "0";'
            f' APT::Sandbox::User "root"; Acquire::http::Proxy "DIRECT"; {settings}\n'
        )
        monkeypatch.setenv("APT_CONFIG", str(tmp_path / "config"))

    mirrors._mirror.cache_clear()
    yield set_up
    mirrors._mirror.cache_clear()


@pytest.mark.parametrize("has_lists", [True, False], ids=["with lists", "with empty lists"])
@pytest.mark.parametrize(("sources", "expected"), MACHINES.values(), ids=MACHINES)
def test_the_mirror_is_debians_and_never_a_vendors(machine, server, sources, expected, has_lists):
    machine(sources)
    if has_lists:
        subprocess.run(["apt-get", "update"], check=False)
        assert list(mirrors._targets("ORIGIN"))
    assert mirrors.debian_mirror() == expected.replace("SERVER", server)


def test_no_server_is_asked_if_the_lists_name_the_mirror(machine, server, monkeypatch):
    machine(f"{DEBIAN}\n{SECURITY}")
    subprocess.run(["apt-get", "update"], check=False)
    monkeypatch.setattr(mirrors, "download", lambda url, *_, **__: pytest.fail(f"asked {url}"))
    assert mirrors.debian_mirror() == f"{server}/private"
    assert mirrors.security_mirror() == f"{server}/private-security"


def test_apt_in_an_image_gets_the_certificates_of_this_machines_apt(machine, tmp_path):
    (tmp_path / "own.crt").write_text("the mirror's authority")
    machine(DEBIAN, f'Acquire::https::CaInfo "{tmp_path}/own.crt";')
    with host.files(base.STABLE) as files:
        settings = files["/etc/apt/apt.conf.d/01autoremove"].read_text().splitlines()
        last = [line for line in settings if "CaInfo" in line][-1]
        certificates = files["/root"] / last.split('"')[1].removeprefix("/root/")
        assert certificates.read_text() == "the mirror's authority"
        assert certificates.stat().st_mode & 0o004


def test_pip_in_the_chroot_gets_the_hosts_settings_without_paths():
    environ = {
        "PIP_INDEX_URL": "https://index.example/simple",
        "PIP_CERT": "/etc/ssl/own.pem",
        "PIP_FIND_LINKS": "/opt/wheels",
        "https_proxy": "http://proxy.example:3128",
        "HOME": "/home/user",
    }
    assert mirrors.pip_environment(environ) == {
        "PIP_INDEX_URL": "https://index.example/simple",
        "https_proxy": "http://proxy.example:3128",
    }
