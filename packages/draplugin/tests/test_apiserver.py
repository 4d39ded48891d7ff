"""How the API server for tests is found and started, and the errors if that fails."""

from __future__ import annotations

from pathlib import Path

import pytest
from draplugin.testing._apiserver import ApiServerNotFound, LocalApiServer, find_assets

pytest_plugins = ["pytester"]


def programs(directory: Path, *names: str) -> Path:
    for name in names:
        (directory / name).write_text("#!/bin/sh\necho no such flag >&2\nexit 3\n")
        (directory / name).chmod(0o755)
    return directory


def test_the_directory_is_read_from_kubebuilder_assets(tmp_path: Path) -> None:
    directory = programs(tmp_path, "etcd", "kube-apiserver")
    assert find_assets({"KUBEBUILDER_ASSETS": str(directory)}) == directory


@pytest.mark.parametrize(
    ("installed", "message"),
    [
        (None, "KUBEBUILDER_ASSETS is not set"),
        ([], "has no program etcd nor kube-apiserver"),
        (["etcd"], "has no program kube-apiserver"),
    ],
)
def test_a_missing_program_is_named(
    tmp_path: Path, installed: list[str] | None, message: str
) -> None:
    environment = {"KUBEBUILDER_ASSETS": str(programs(tmp_path, *(installed or ())))}
    with pytest.raises(ApiServerNotFound, match=message):
        find_assets({} if installed is None else environment)


def test_a_failed_start_reports_the_log_and_leaves_no_files(tmp_path: Path) -> None:
    server = LocalApiServer(programs(tmp_path, "etcd", "kube-apiserver"))
    with pytest.raises(RuntimeError, match="no such flag"), server:
        pass
    assert not server.kubeconfig.parent.exists()


def test_tests_are_skipped_without_an_api_server(
    pytester: pytest.Pytester, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.delenv("KUBEBUILDER_ASSETS", raising=False)
    pytester.makeconftest('pytest_plugins = ["draplugin.testing.fixtures"]')
    pytester.makepyfile("def test_something(api_server): raise AssertionError")
    result = pytester.runpytest_subprocess("-rs", "-p", "no:cacheprovider")
    result.assert_outcomes(skipped=1)
    result.stdout.fnmatch_lines(["SKIPPED*KUBEBUILDER_ASSETS is not set: it names a directory *"])
