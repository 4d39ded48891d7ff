"""The arguments, the error messages, and the completions."""

from __future__ import annotations

import sys
from pathlib import Path
from typing import Any

import pytest
from kubectl_bluetooth import __main__, completion, problem
from kubectl_bluetooth.cluster.kubectl import Kubectl, KubectlError
from kubectl_bluetooth.terminal import printed_commands

from .conftest import refused


def test_the_options_of_kubectl_are_passed_on() -> None:
    words = ["list", "-n", "games", "--context", "home", "--as=admin", "--insecure-skip-tls-verify"]
    assert __main__.parser().parse_args(words).kubectl == [
        "--namespace=games",
        "--context=home",
        "--as=admin",
        "--insecure-skip-tls-verify",
    ]


def test_no_option_is_required_to_pair() -> None:
    options = __main__.parser().parse_args(["pair"])
    assert (options.adapter, options.device, options.seconds) == ("", "", 180)


@pytest.mark.parametrize("option", ["--for=14", "--for=soon", "--device=pad", "--adapter=hci0"])
def test_wrong_arguments_are_refused_before_the_cluster_is_asked(option: str) -> None:
    with pytest.raises(SystemExit) as caught:
        __main__.main(["pair", option])
    assert caught.value.code == problem.USAGE


def test_without_a_command_the_help_is_printed(capsys: pytest.CaptureFixture[str]) -> None:
    assert __main__.main([]) == problem.OK
    assert "List the paired devices" in capsys.readouterr().out


@pytest.mark.parametrize("end", ["The connection to the server home:6443 was refused\n", ""])
def test_log_lines_of_kubectl_are_only_shown_if_there_is_no_message(end: str) -> None:
    log = 'E1217 19:27:50.272152   10645 memcache.go:381] "Unhandled Error"\n'
    assert str(KubectlError(2 * log + end)) == (end or 2 * log).strip()


ERRORS: dict[str, tuple[Exception, int, str]] = {
    "a problem": (problem.Problem("No radio.", 3), 3, "No radio."),
    "no permission": (refused("Forbidden"), 1, "A cluster admin can allow it"),
    "no operator": (KubectlError("the server doesn't have a resource type"), 1, "not installed"),
    "another error": (KubectlError("connection refused"), 1, "connection refused"),
    "Ctrl-C": (KeyboardInterrupt(), 130, ""),  # type: ignore[dict-item]
}


@pytest.mark.parametrize(("error", "status", "message"), ERRORS.values(), ids=ERRORS)
def test_an_error_has_a_message_and_an_exit_status(
    error: BaseException, status: int, message: str,
    monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str],
) -> None:  # fmt: skip
    def fail(*_: object) -> int:
        raise error

    monkeypatch.setattr(__main__, "run", fail)
    assert __main__.main(["list"]) == status
    assert message in capsys.readouterr().err


def test_a_missing_kubectl_is_named(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("PATH", "")
    with pytest.raises(KubectlError, match="Install it"):
        Kubectl().run("version")


COMPLETIONS: dict[str, tuple[list[str], list[str]]] = {
    "commands": (["pa"], ["pair\tPair a controller, a keyboard or another device"]),
    "options": (
        ["claim", "--t"],
        ["--template\tprint a ResourceClaimTemplate instead of a ResourceClaim"],
    ),
    "formats": (["list", "-o", "js"], ["json"]),
    "discovery": (["claim", "--discovery", "h"], ["hidraw"]),
    "a list": (["claim", "--discovery", "udev,names,"], ["udev,names,joydev", "udev,names,hidraw"]),
    "numbers": (["pair", "--for", ""], []),
    "an unknown command": (["fly", ""], []),
    "devices": (["unpair", "a0"], ["get peripherals.bluetooth.liken.sh a0"]),
    "radios of another cluster": (
        ["pair", "--context", "home", "--adapter", ""],
        ["get --context home adapters.bluetooth.liken.sh"],
    ),
    "contexts": (["list", "--context", "ho"], ["get pods --context ho"]),
}


@pytest.mark.parametrize(("words", "expected"), COMPLETIONS.values(), ids=COMPLETIONS)
def test_words_are_completed_by_this_program_or_by_kubectl(
    words: list[str], expected: list[str],
    monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str],
) -> None:  # fmt: skip
    def run(_: Any, hidden: str, *arguments: str) -> str:
        """Return the question as the only completion."""
        assert hidden == "__complete"
        return " ".join(arguments).strip() + "\n:4\n"

    monkeypatch.setattr(Kubectl, "run", run)
    monkeypatch.setattr(sys, "argv", ["kubectl_complete-bluetooth", *words])
    completion.main()
    assert capsys.readouterr().out.splitlines() == [*expected, ":4"]


PROGRAM = """#!{}
import sys
from pathlib import Path
print("To sign in, open https://example.com", file=sys.stderr, flush=True)
sys.exit('The PairingRequest "pad" is invalid:\\n* spec.windowSeconds: Invalid value: 5')
"""


def test_a_login_is_asked_for_at_once_and_errors_are_reported_at_the_end(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    (tmp_path / "kubectl").write_text(PROGRAM.format(sys.executable))
    (tmp_path / "kubectl").chmod(0o755)
    monkeypatch.setenv("PATH", str(tmp_path))
    with pytest.raises(KubectlError) as caught:
        Kubectl().run("create")
    assert capsys.readouterr().err == "To sign in, open https://example.com\n"
    assert str(caught.value).endswith("is invalid:\n* spec.windowSeconds: Invalid value: 5")


@pytest.fixture
def kubectl_script(tmp_path, monkeypatch):
    monkeypatch.setenv("PATH", str(tmp_path))
    (tmp_path / "kubectl").touch(0o755)
    return lambda body: (tmp_path / "kubectl").write_text(f"#!/bin/sh\n{body}\n")


@pytest.mark.parametrize("command", ["pair", "list", "doctor"])
def test_a_kubeconfig_that_only_root_can_read_is_explained(command, kubectl_script, capsys):
    file = "/etc/rancher/k3s/k3s.yaml"
    error = f'error: error loading config file "{file}": open {file}: permission denied'
    kubectl_script(f"echo '{error}' >&2; exit 1")
    assert __main__.main([command]) == 1
    assert f"may not read {file}. Put sudo before this command" in capsys.readouterr().err


def test_a_command_in_a_pod_runs_in_the_cluster_that_the_user_has_chosen(kubectl_script):
    kubectl_script('echo "$@"')
    call = Kubectl("--context=home").run("exec", "pod", "--", "sh")
    assert call == "exec pod --context=home -- sh\n"


@pytest.mark.parametrize(
    ("sudo_command", "expected"),
    [
        ("", "kubectl"),
        ("/bin/bash", "kubectl"),
        ("/usr/local/bin/kubectl bluetooth pair", "sudo /usr/local/bin/kubectl"),
        ("/usr/local/bin/k3s kubectl bluetooth pair", "sudo /usr/local/bin/k3s kubectl"),
    ],
)
def test_the_command_after_a_pairing_calls_kubectl_as_the_user_has(sudo_command, expected):
    assert printed_commands.typed_kubectl(sudo_command) == expected
