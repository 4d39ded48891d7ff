"""How a device is found, how its claim is named, and what happens without an operator."""

import itertools
from dataclasses import replace
from functools import partial

import pytest
import yaml
from kubectl_bluetooth import __main__, problem
from kubectl_bluetooth.cluster.kubectl import Event
from kubectl_bluetooth.cluster.lookup import find
from kubectl_bluetooth.commands import claim
from kubectl_bluetooth.commands.listing import list_peripherals
from kubectl_bluetooth.commands.pair.command import Options, pair
from kubectl_bluetooth.commands.rename import rename
from kubectl_bluetooth.commands.unpair.command import unpair
from kubectl_bluetooth.model.claims.selection import Selection
from kubectl_bluetooth.model.claims.single_claim import request_name
from kubectl_bluetooth.model.kinds.peripherals import PERIPHERALS, Peripheral
from kubectl_bluetooth.terminal import Terminal
from kubectl_bluetooth.terminal.printed_commands import runnable

from .conftest import RecordedKubectl, refused
from .test_pair import ANSWERS, RADIO, REQUESTS
from .test_peripherals import NAME, PAD, READY, changed


@pytest.mark.parametrize(
    ("label", "has_alias", "name"),
    [
        ("Wireless Controller", False, "wireless-controller-33b712"),
        ("Player 2", True, "player-2"),
        ("Zoë's pad", True, "zoe-s-pad"),
        ("Пульт 2", True, "controller-33b712"),
        ("Pad Оли", True, "pad-33b712"),
        ("2", True, "controller-33b712"),
        ("x" * 60, True, "x" * 50 + "-33b712"),
        (NAME, False, NAME),
    ],
)
def test_only_a_name_that_tells_devices_apart_names_the_claim_alone(label, has_alias, name):
    device = replace(Peripheral.parse(READY), label=label, alias=label * has_alias)
    assert request_name(device) == name


def cluster(*aliases):
    items = [{**READY, "metadata": {"name": it}, "spec": {"alias": it}} for it in aliases]
    one = "get peripherals.bluetooth.liken.sh"
    answers = {f"{one} {NAME}": READY, f"{one} 00": refused("NotFound"), "patch": ""}
    return RecordedKubectl(
        {**answers, "get resourceclaims": {"items": []}, "get": {"items": items}}
    )


@pytest.mark.parametrize(
    ("text", "name"),
    [
        ("pad", "Pad"),
        ("d 2", "Pad 2"),
        ("ZOE\u0308", "Zoë"),
        (f"Pad ({PAD})", NAME),
        (f"peripheral.bluetooth.liken.sh/{NAME}", NAME),
    ],
)
def test_a_device_is_found_by_a_part_of_its_name_and_as_it_is_printed(text, name):
    assert find(cluster("Pad", "Pad 2", "Zoë"), text).name == name


@pytest.mark.parametrize("text", ["", "00:00:00:00:00:01"])
def test_what_names_no_device_lists_them(text):
    with pytest.raises(problem.Problem, match=r"No paired device.*Paired devices: Pad"):
        find(cluster("Pad"), text)


@pytest.mark.parametrize(("name", "alias"), [(" Den ", '"Den"'), ("", "null")])
def test_rename_sets_or_removes_the_alias(name, alias, terminal):
    kubectl = renaming({"items": []})
    assert rename(kubectl, terminal, PAD, name) == problem.OK
    (patch,) = (call for call in kubectl.calls if call.startswith("patch"))
    assert patch.endswith(f'{NAME} --type=merge --patch={{"spec": {{"alias": {alias}}}}}')


def renaming(listed):
    answers = {"get peripherals": listed, f"get {PERIPHERALS} {NAME}": READY, "patch": ""}
    return RecordedKubectl(answers)


@pytest.mark.parametrize(
    ("holder", "is_warned"), [("00-00-00-00-00-01", True), (NAME, False), (None, False)]
)
def test_rename_warns_of_a_name_that_another_device_has(holder, is_warned, terminal, capsys):
    items = [{"metadata": {"name": holder}, "spec": {"alias": "Player 1"}}]
    rename(
        renaming({"items": items} if holder else refused("Forbidden")), terminal, PAD, "player 1"
    )
    assert ("is called Player 1 too" in capsys.readouterr().err) is is_warned


def test_a_speaker_gets_a_claim_for_the_media_bus_of_its_radio(terminal, capsys):
    devices = [{"name": NAME, "attributes": {"audioSink": {"bool": True}}}]
    answers = {
        "get peripherals": changed(inputs=["key"]),
        "get resourceslices": {"items": [{"spec": {"devices": devices}}]},
        "get deviceclasses": refused("NotFound"),
    }
    claim.print_claim(RecordedKubectl(answers), terminal, claim.Options(Selection((PAD,))))
    device_class, made = yaml.safe_load_all(capsys.readouterr().out)
    ((request,),) = made["spec"]["devices"].values()
    assert request["exactly"]["deviceClassName"] == device_class["metadata"]["name"]
    assert "mediaBus" in str(device_class)
    assert "04:4A:69:66:92:27" in str(request)


def test_the_wide_list_has_the_radio(terminal, capsys):
    list_peripherals(cluster("Pad"), terminal, "wide")
    assert "04:4A:69:66:92:27" in capsys.readouterr().out


def test_options_can_precede_the_command_and_an_address_can_follow_pair(monkeypatch):
    seen = []
    monkeypatch.setattr(
        "kubectl_bluetooth.commands.pair.command.pair",
        lambda k, _, o: seen.append((k.namespace, o.device)),
    )
    __main__.main(["-n", "play", "pair", PAD])
    assert seen == [("play", PAD)]


def test_version_is_also_a_command(capsys):
    assert __main__.main(["version"]) == problem.OK
    assert __main__.__version__ in capsys.readouterr().out


def silent_after(monkeypatch, first, after_50_seconds=None):
    """Each look at the watch takes a second."""
    now = [1.0]
    monkeypatch.setattr("time.monotonic", lambda: now[0])

    def events():
        yield first and Event("ADDED", first)
        for now[0] in itertools.count(2.0):
            assert now[0] < 200
            yield after_50_seconds if now[0] > 50 else None

    return RecordedKubectl({**ANSWERS, "delete": "", "get resourceclaims": {"items": []}}, events())


OPEN = REQUESTS["Open WindowOpen"]


@pytest.mark.parametrize(
    "last",
    [
        {"metadata": {"name": "new"}},
        {**OPEN, "metadata": {"name": "approved", "generation": 9}},
        OPEN,
        REQUESTS["Open Pairing"],
    ],
)
def test_pair_ends_when_the_operator_does_not_answer(last, monkeypatch, terminal, capsys):
    with pytest.raises(problem.Problem, match=r"does not answer.*doctor") as caught:
        pair(silent_after(monkeypatch, last), terminal, Options(adapter=RADIO, seconds=15))
    assert caught.value.status == problem.UNFINISHED
    assert capsys.readouterr().err.count("Waiting for the operator") == 1


def test_unpair_ends_when_the_operator_does_not_answer(monkeypatch, terminal):
    with pytest.raises(problem.Problem, match="unpairs the device when it runs again"):
        unpair(silent_after(monkeypatch, READY), terminal, PAD, force=True)


def test_pair_waits_for_an_approved_device_after_the_window(monkeypatch, terminal, capsys):
    ended = Event("MODIFIED", REQUESTS["Paired Paired"])
    kubectl = silent_after(monkeypatch, {**OPEN, "spec": {"device": PAD}}, ended)
    assert pair(kubectl, terminal, Options(adapter=RADIO, seconds=15)) == problem.OK
    assert "does not answer" not in capsys.readouterr().err


def test_unpair_promises_nothing_before_it_has_deleted(monkeypatch, terminal):
    with pytest.raises(problem.Problem, match="Nothing was changed"):
        unpair(silent_after(monkeypatch, None), terminal, PAD, force=True)


@pytest.mark.parametrize("force", [False, True])
def test_a_script_cannot_unpair_by_a_part_of_a_name(force, terminal):
    kubectl = cluster("Pad 2")
    with pytest.raises(problem.Problem, match="To unpair Pad 2, give its whole name"):
        unpair(kubectl, terminal, "Pad", force)
    assert not [call for call in kubectl.calls if call.startswith("delete")]


def test_the_next_step_is_for_the_same_cluster_and_has_no_token(capsys):
    events = [Event("MODIFIED", REQUESTS["Paired Paired"])]
    kubectl = RecordedKubectl(ANSWERS, events, ["--context=home", "--token=secret"])
    terminal = Terminal(partial(runnable, place=kubectl.place))
    pair(kubectl, terminal, Options(adapter=RADIO))
    assert capsys.readouterr().err.splitlines()[-1] == (
        f"kubectl bluetooth --context=home claim {PAD} | kubectl --context=home apply -f -"
    )
