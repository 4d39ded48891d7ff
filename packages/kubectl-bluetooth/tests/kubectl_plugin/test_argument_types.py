"""Options, arguments and values are read as people type them, and advice runs as it is printed."""

import argparse

import pytest
from kubectl_bluetooth import __main__, problem
from kubectl_bluetooth.arguments import values
from kubectl_bluetooth.cluster.lookup import matching
from kubectl_bluetooth.cluster.workload_lookup import workload_and_devices
from kubectl_bluetooth.commands.keys import backup, importing
from kubectl_bluetooth.model.kinds.peripherals import Peripheral
from kubectl_bluetooth.terminal import printed_commands

from .conftest import RecordedKubectl

PAD = "A0:AB:51:33:B7:12"


@pytest.mark.parametrize(
    ("words", "expected"),
    [
        ("use game --players 4 Remote", {"devices": ["Remote"], "players": 4}),
        ("use game Ann -n games Ben --force Cy", {"devices": ["Ann", "Ben", "Cy"], "force": True}),
        ("use --play 2 game -ngames Ann", {"workload": "game", "devices": ["Ann"], "players": 2}),
        ("use --timeout=1m30s game", {"devices": [], "timeout": 90}),
        ("restore a --yes - --replace a0ab5133b712 b", {"file": ["a", "-", "b"], "replace": [PAD]}),
        ("rename Ann --yes -- -x", {"device": "Ann", "name": "-x", "yes": True}),
        ("backup --force -", {"file": "-"}),
        ("claim --player 2 Ann --template", {"device": "Ann", "player": "2", "players": 0}),
        ("pair --for 3m A0_AB_51_33_B7_12", {"seconds": 180, "chosen": PAD}),
    ],
)
def test_options_and_arguments_come_in_any_order(words, expected):
    options = vars(__main__.parser().parse_args(words.split()))
    assert {name: options[name] for name in expected} == expected


@pytest.mark.parametrize(
    "words", ["use game Ann --container", "use game --unknown Ann", "unpair Ann Ben"]
)
def test_wrong_words_are_still_refused(words):
    with pytest.raises(SystemExit):
        __main__.parser().parse_args(words.split())


@pytest.mark.parametrize(
    ("words", "exists", "call", "devices"),
    [
        ("deployment game Ann", False, "get deployments.apps game", ["Ann"]),
        ("sts game", False, "get statefulsets.apps game", []),
        ("deployments.v1.apps/game Ann", False, "get deployments.apps game", ["Ann"]),
        ("deploy Ann", True, "get deployments.apps deploy", ["Ann"]),
    ],
)
def test_a_workload_is_named_as_in_kubectl(words, exists, call, devices):
    kubectl = RecordedKubectl({"get": {"items": [{}] * exists}})
    first, *others = words.split()
    assert workload_and_devices(kubectl, first, others)[1] == devices
    assert kubectl.calls[-1] == f"{call} --show-managed-fields --output=json"


@pytest.mark.parametrize(
    ("text", "seconds"),
    [("0", 0), ("90", 90), ("180s", 180), ("5m", 300), ("1m30s", 90), ("1.5m", 90), ("2h", 7200), ("3 min", 180), ("500ms", 1)],
)  # fmt: skip
def test_durations(text, seconds):
    assert values.duration(text) == seconds


@pytest.mark.parametrize("text", [PAD.lower(), "a0-ab-51-33-b7-12", "A0AB5133B712", "dev_A0_AB_51_33_B7_12", f" {PAD} "])  # fmt: skip
def test_addresses(text):
    assert values.address(text) == PAD


@pytest.mark.parametrize("reader", [values.duration, values.address])
@pytest.mark.parametrize("text", ["soon", "-5", "5d", "1m30", "\u0663", PAD[:-1], f"{PAD}:00"])
def test_other_texts_are_refused_with_an_example(reader, text):
    with pytest.raises(argparse.ArgumentTypeError, match="such as"):
        reader(text)


@pytest.mark.parametrize(
    ("alias", "typed"),
    [("J\u00fcrgen\u2019s pad", "j\u00fcrgen's"), ("Ann's", "Ann\u2019s"), ("\u201eBig\u201c one", '"Big" one')],
)  # fmt: skip
def test_names_are_compared_without_typographic_quotation_marks(alias, typed):
    known = Peripheral.parse({"metadata": {"name": "a0"}, "spec": {"alias": alias}})
    assert matching([known], typed) == [known]


@pytest.mark.parametrize(
    ("text", "printed"),
    [
        ("    kubectl get pods | kubectl apply -f -", "    sudo kubectl get pods | sudo kubectl apply -f -"),
        ('Run "kubectl bluetooth doctor".', 'Run "sudo kubectl bluetooth doctor".'),
        ("kubectl scale a && kubectl wait b", "sudo kubectl scale a && sudo kubectl wait b"),
        ("kubectl bluetooth use a 'My kubectl get pad'", "sudo kubectl bluetooth use a 'My kubectl get pad'"),
        ("""kubectl get 'Al'"'"'s kubectl get' && kubectl get b""", """sudo kubectl get 'Al'"'"'s kubectl get' && sudo kubectl get b"""),
        ("For the pod's log, run kubectl logs in the pods' namespace.", "For the pod's log, run sudo kubectl logs in the pods' namespace."),
        *((text, text) for text in ("kubectl was not found.", "sudo kubectl get nodes")),
    ],
)  # fmt: skip
def test_advice_gets_sudo(text, printed):
    assert printed_commands.runnable(text, program="sudo kubectl") == printed


def test_an_error_message_has_sudo_and_the_namespace(monkeypatch, capsys):
    monkeypatch.setenv("SUDO_COMMAND", "kubectl bluetooth use daemonset/kiosk -n games")
    assert __main__.main(["use", "daemonset/kiosk", "-n", "games"]) == 2
    command = capsys.readouterr().err.splitlines()[-1].strip()
    assert command == "sudo kubectl bluetooth claim --preset game --template -n games"


def test_import_says_that_a_folder_has_no_radio(tmp_path, terminal, capsys, monkeypatch):
    monkeypatch.setattr(importing.Target, "read", lambda _: argparse.Namespace(objects=None))
    monkeypatch.setattr(importing.import_plan, "offered", lambda *_: ([], []))
    status = importing.import_bonds(RecordedKubectl({}), terminal, importing.Options(tmp_path))
    assert status == problem.UNFINISHED
    assert "has no folder of a radio" in capsys.readouterr().err


@pytest.mark.parametrize("is_in_a_clone", [True, False])
def test_backup_warns_of_a_file_that_git_could_commit(
    tmp_path, terminal, capsys, monkeypatch, is_in_a_clone
):
    (tmp_path / (".git" if is_in_a_clone else "other")).mkdir()
    secret = {"kind": "Secret", "metadata": {"name": "bluetooth-bond-a0-ab-51-33-b7-12"}}
    monkeypatch.setattr(backup, "operator_namespace", lambda _: "")
    for name in ("served_kinds", "read"):
        monkeypatch.setattr(backup.stored_keys, name, lambda *_: "")
    monkeypatch.setattr(backup, "contents", lambda _: [secret])
    backup.backup(RecordedKubectl({}), terminal, str(tmp_path / "pads.json"), force=False)
    assert ("inside a git repository" in capsys.readouterr().err) is is_in_a_clone
