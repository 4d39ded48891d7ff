"""The release binaries are downloaded and checked, or the reason for compiling is given."""

from __future__ import annotations

import hashlib
import io
import os
import re
import subprocess
import tarfile
import threading
from collections.abc import Iterator
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

import pytest

from harness.cluster import plugin
from harness.cluster.binaries import build, packaged, release, untested
from harness.cluster.binaries.release import Archive, UnavailableError
from tools.progress import Progress

SCRIPT = b"#!/bin/sh\necho etcd 3.7\n"


def tar_gz(files: dict[str, bytes]) -> bytes:
    buffer = io.BytesIO()
    with tarfile.open(fileobj=buffer, mode="w:gz") as archive:
        for name, content in files.items():
            member = tarfile.TarInfo(name)
            member.size = len(content)
            archive.addfile(member, io.BytesIO(content))
    return buffer.getvalue()


GOOD = tar_gz({"etcd-v3/README.md": b"text", "etcd-v3/etcd": SCRIPT, "etcd-v3/etcdctl": b"other"})


class Server(BaseHTTPRequestHandler):
    """Serves `/good` and `/short`; `/silent` sends half of the file and then nothing."""

    stop = threading.Event()

    def do_GET(self) -> None:
        if self.path not in {"/good", "/short", "/silent"}:
            self.send_error(404)
            return
        self.send_response(200)
        self.send_header("Content-Length", str(len(GOOD)))
        self.end_headers()
        self.wfile.write(GOOD if self.path == "/good" else GOOD[: len(GOOD) // 2])
        if self.path == "/silent":
            self.wfile.flush()
            self.stop.wait()

    def log_message(self, *_args: object) -> None:
        """Print nothing."""


@pytest.fixture(scope="module")
def address() -> Iterator[str]:
    Server.stop.clear()
    with ThreadingHTTPServer(("127.0.0.1", 0), Server) as server:
        thread = threading.Thread(target=server.serve_forever)
        thread.start()
        yield f"http://127.0.0.1:{server.server_port}"
        Server.stop.set()
        server.shutdown()
        thread.join()


def archive(url: str, program: str = "etcd", content: bytes = GOOD) -> Archive:
    return Archive(url, f"sha256:{hashlib.sha256(content).hexdigest()}", (program,))


def download(folder: Path, archive: Archive) -> None:
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(release, "ARCHIVES", (archive,))
        release.download(folder, Progress("test", lambda _line: None))


def test_the_programs_of_an_archive_are_executable_and_nothing_else_is_kept(
    tmp_path: Path, address: str
) -> None:
    download(tmp_path, archive(f"{address}/good"))
    assert [path.name for path in tmp_path.iterdir()] == ["etcd"]
    done = subprocess.run([tmp_path / "etcd"], capture_output=True, text=True, check=True)
    assert done.stdout == "etcd 3.7\n"


# Path on the server, program that the archive should have, content that it should have, reason.
FAULTS = {
    "another file": ("good", "etcd", b"expected", "the sha256 checksum is .*, expected "),
    "an incomplete file": ("short", "etcd", GOOD, "the sha256 checksum is "),
    "no such file": ("missing", "etcd", GOOD, "404"),
    "a server that stops sending": ("silent", "etcd", GOOD, "timed out"),
    "an archive without the program": ("good", "kubelet", GOOD, "has no kubelet"),
}


@pytest.mark.parametrize(
    ("path", "program", "content", "reason"), FAULTS.values(), ids=FAULTS.keys()
)
def test_a_failed_download_leaves_no_file_and_names_the_address_and_the_reason(
    tmp_path: Path,
    address: str,
    monkeypatch: pytest.MonkeyPatch,
    path: str,
    program: str,
    content: bytes,
    reason: str,
) -> None:
    if path == "silent":
        monkeypatch.setattr(release, "_SILENCE", 0.2)
    url = f"{address}/{path}"
    with pytest.raises(UnavailableError, match=rf"cannot download {re.escape(url)}: .*{reason}"):
        download(tmp_path, archive(url, program, content))
    assert list(tmp_path.iterdir()) == []


def test_a_server_that_cannot_be_reached_is_reported(tmp_path: Path) -> None:
    with pytest.raises(UnavailableError, match="refused"):
        download(tmp_path, archive("http://127.0.0.1:1/good"))


def test_a_download_that_takes_longer_than_compiling_is_given_up(
    tmp_path: Path, address: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(release, "_TRIAL", 0.0)
    monkeypatch.setattr(release, "_LONGEST", 0.0)
    with pytest.raises(UnavailableError, match="the connection is too slow"):
        download(tmp_path, archive(f"{address}/good"))


def test_the_release_has_every_component_in_the_version_that_would_be_compiled() -> None:
    programs = [program for archive in release.ARCHIVES for program in archive.programs]
    assert sorted(programs) == sorted(build.COMPONENTS)
    version = build.kubernetes_version((build.SOURCE / "go.mod").read_text())
    assert f"https://dl.k8s.io/{version}/" in release.ARCHIVES[-1].url


# Who asks, whether the official release and conda-forge are available, and what is taken.
SOURCES = [
    (build.binaries, True, True, SCRIPT),
    (build.binaries, False, True, b"compiled"),
    (build.soonest_binaries, True, True, SCRIPT),
    (build.soonest_binaries, False, True, b"packaged"),
    (build.soonest_binaries, False, False, b"compiled"),
]


@pytest.fixture
def available(tmp_path: Path, address: str, monkeypatch: pytest.MonkeyPatch):
    """Set which sources of Kubernetes work, on a machine with an empty cache."""

    def set_sources(official: bool, conda: bool) -> None:
        def unpack(folder: Path, _programs: object) -> None:
            if not conda:
                raise UnavailableError("no conda-forge")
            (folder / "etcd").write_text("packaged")

        url = f"{address}/{'good' if official else 'missing'}"
        monkeypatch.setattr(release, "ARCHIVES", (archive(url),))
        monkeypatch.setattr(packaged, "download", unpack)

    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path))
    monkeypatch.delenv("KUBERNETES_BINARIES", raising=False)
    monkeypatch.delenv(build.NO_COMPILE, raising=False)
    monkeypatch.setattr(
        build, "compile_into", lambda folder, _: (folder / "etcd").write_text("compiled")
    )
    return set_sources


@pytest.mark.parametrize(("binaries", "official", "conda", "taken"), SOURCES)
def test_kubernetes_is_compiled_last_and_an_older_release_is_taken_only_on_request(
    available, binaries, official, conda, taken
) -> None:
    available(official, conda)
    log: list[str] = []
    assert (binaries(log.append) / "etcd").read_bytes() == taken
    assert not [line for line in log if "Error:" in line or "failed" in line]


def test_the_demo_takes_the_release_of_the_tests_once_they_have_built_it(available) -> None:
    available(official=False, conda=True)
    older = build.soonest_binaries()
    assert build.soonest_binaries() == older
    assert build.binaries() == build.soonest_binaries() != older


def test_a_run_that_compiles_nothing_says_what_that_leaves_untested(available, monkeypatch):
    available(official=False, conda=True)
    monkeypatch.setenv(build.NO_COMPILE, "1")
    assert (build.binaries() / "etcd").read_text() == "packaged"
    assert untested.text().endswith("./dev nox -s kubernetes\n")

    monkeypatch.delenv(build.NO_COMPILE)
    newest = build.binaries()
    monkeypatch.setenv(build.NO_COMPILE, "1")
    assert (build.binaries(), untested.text()) == (newest, "")


@pytest.mark.parametrize(("session", "taken"), [(None, "packaged"), ("api", "compiled")])
def test_a_plain_pytest_compiles_nothing(available, monkeypatch, session, taken):
    available(official=False, conda=True)
    monkeypatch.setattr(os, "environ", os.environ.copy())
    os.environ.pop("NOX_CURRENT_SESSION", None)
    if session:
        os.environ["NOX_CURRENT_SESSION"] = session
    plugin.pytest_configure()
    assert (build.binaries() / "etcd").read_text() == taken


# -- a folder with binaries


def test_a_folder_with_all_components_is_used_as_it_is(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    for name in build.COMPONENTS:
        (tmp_path / name).touch(0o755)
    monkeypatch.setenv("KUBERNETES_BINARIES", str(tmp_path))
    assert build.binaries() == tmp_path


def test_the_error_for_an_incomplete_folder_names_the_missing_components(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    for name in build.COMPONENTS:
        (tmp_path / name).touch(0o755)
    (tmp_path / "etcd").unlink()
    (tmp_path / "kubelet").chmod(0o644)
    monkeypatch.setenv("KUBERNETES_BINARIES", str(tmp_path))
    with pytest.raises(build.BuildError, match=r"has no executable etcd, kubelet$"):
        build.binaries()
