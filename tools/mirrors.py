"""Read the mirrors and proxies for Debian and PyPI from the host's configuration.

The builds need no settings of their own, because they use the settings of this machine's apt and
pip.
"""

from __future__ import annotations

import os
import re
import subprocess
from collections.abc import Iterator, Mapping
from functools import cache
from pathlib import Path
from tempfile import TemporaryDirectory

DEBIAN = "http://deb.debian.org/debian"

# apt's settings about the access to an archive.
APT_SETTINGS = (
    "Acquire::http::Proxy",
    "Acquire::https::Proxy",
    "Acquire::https::CaInfo",
    "Acquire::Retries",
    "Acquire::Check-Valid-Until",
)

CA_BUNDLE = Path("/etc/ssl/certs/ca-certificates.crt")
_APT_HELPER = "/usr/lib/apt/apt-helper"
# A vendor's server that does not answer must not hold up a build for minutes.
_IMPATIENT = ("-oAcquire::Retries=0", "-oAcquire::http::Timeout=10", "-oAcquire::https::Timeout=10")
_PROXIES = ("http_proxy", "https_proxy", "no_proxy")


def debian_mirror() -> str:
    """Return the Debian mirror that apt uses here, or `DEBIAN` (on Ubuntu there is none)."""
    return _mirror("Debian") or DEBIAN


def security_mirror() -> str:
    """Return the mirror of Debian's security updates that apt uses here, or Debian's own."""
    return _mirror("Debian-Security") or f"{DEBIAN}-security"


@cache
def _mirror(label: str) -> str | None:
    """Return the first of apt's sources that is an archive of Debian with this label.

    The address and the suite of a source do not tell who publishes it: Yarn's repository is
    ".../debian stable main". Only the archive's file Release does. apt knows that file after
    `apt-get update`. Most container images delete these lists, and then the server is asked.
    """
    known = {(url, suite): publisher for url, suite, *publisher in _targets("ORIGIN", "LABEL")}
    wanted = ["Debian", label]
    for (url, _), publisher in known.items():
        if publisher == wanted:
            return url
    for url, suite in _targets():
        if (url, suite) not in known and _ask_publisher(url, suite) == wanted:
            return url
    return None


def _targets(*release_fields: str) -> Iterator[list[str]]:
    """Yield the URL, the suite and these fields of the file Release, for each web source of apt.

    If `release_fields` are requested, apt lists only the sources whose package lists it has.
    """
    line = "\t".join(f"$({name})" for name in ("REPO_URI", "RELEASE", *release_fields))
    options = [] if release_fields else ["--no-release-info"]
    command = ["apt-get", "indextargets", f"--format={line}", *options]
    listed = subprocess.run(command, capture_output=True, text=True, check=False).stdout
    for target in dict.fromkeys(listed.splitlines()):
        url, *fields = target.split("\t")
        if url.startswith(("http://", "https://")):
            yield [url.rstrip("/"), *fields]


def _ask_publisher(url: str, suite: str) -> list[str]:
    """Return the fields Origin and Label of an archive, or [] if it cannot be reached.

    The signature is not checked here, because each build checks it before it uses the mirror.
    """
    with TemporaryDirectory() as folder:
        release = Path(folder, "Release")
        if download(f"{url}/dists/{suite}/Release", release, options=_IMPATIENT):
            return []
        text = release.read_text(errors="replace")
    fields = dict(re.findall(r"^(Origin|Label): (.*)$", text, re.MULTILINE))
    return [fields.get("Origin", ""), fields.get("Label", "")]


def download(url: str, file: Path, sha256: str = "", options: tuple[str, ...] = ()) -> str:
    """Download a file with apt's proxies, certificates and logins. `options` are options of apt.

    Returns "" after a success, and otherwise apt's messages. A wrong checksum is a failure.
    """
    checksum = [f"SHA256:{sha256}"] if sha256 else []
    command = [_APT_HELPER, *options, "download-file", url, str(file), *checksum]
    done = subprocess.run(command, capture_output=True, text=True, check=False)
    return f"cannot download {url}\n{done.stderr}" if done.returncode else ""


def apt_options() -> list[str]:
    """Return the host's apt settings as configuration lines for mmdebstrap."""
    options = []
    for name in APT_SETTINGS:
        value = _apt_value(name)
        if value:
            options.append(f'{name} "{value}";')
    return options


def apt_certificates() -> Path:
    """Return the file with the certificates by which apt on this machine checks a mirror."""
    return Path(_apt_value("Acquire::https::CaInfo") or CA_BUNDLE)


def _apt_value(name: str) -> str:
    result = subprocess.run(
        ["apt-config", "shell", "VALUE", name], capture_output=True, text=True, check=False
    )
    return result.stdout.strip().removeprefix("VALUE=").strip("'")


def pip_environment(environ: Mapping[str, str] | None = None) -> dict[str, str]:
    """Return the host's pip and proxy variables for a pip that runs in a chroot.

    Variables with paths are left out, because the paths do not exist in the chroot.
    """
    environ = os.environ if environ is None else environ
    variables = {
        name: value
        for name, value in environ.items()
        if name.startswith("PIP_") or name.lower() in _PROXIES
    }
    for path in ("PIP_FIND_LINKS", "PIP_CERT", "PIP_CONFIG_FILE", "PIP_CACHE_DIR"):
        variables.pop(path, None)
    return variables
