"""A keyboard belongs to the node or to pods, and stays with the namespace that was given it."""

import json
import re
from dataclasses import replace
from functools import partial

import pytest
from kubectl_bluetooth.cluster import page_rights, read_cluster, refresh, rollout
from kubectl_bluetooth.commands import listing, switch
from kubectl_bluetooth.commands.doctor import devices, workloads
from kubectl_bluetooth.commands.pair import next_step
from kubectl_bluetooth.commands.test import command as test_command
from kubectl_bluetooth.commands.use import command
from kubectl_bluetooth.model.claims.selection import Selection
from kubectl_bluetooth.model.kinds.peripherals import PERIPHERALS
from kubectl_bluetooth.problem import Problem

from .conftest import OVERVIEW, RecordedKubectl, refused
from .household import (
    DRIVER,
    NAMES,
    App,
    Home,
    Person,
    as_the_page_sees,
    forecast_of,
    household,
    stopped,
    template_with,
)

KEYS = NAMES["keys"]
UNSHARE = """kubectl patch peripheral \\S+ --type=merge -p '{"spec":{"sharedWithNode":false}}'"""
RESERVE, RELEASE = (f"keys {json.dumps({'reservedFor': owner})}" for owner in ("games", None))


class House(Home):
    """A household in which `use` can run. `gets` names what the scheduler gives to the game."""

    def __init__(self, pads, *, may_patch=True, gets=None, watcher="", **apps):
        super().__init__(pads, **apps)
        self.may_patch, self.gets = may_patch, gets
        #: The namespace of a claim that has admin access to the keyboard.
        self.watcher = watcher
        self.specs = {}
        #: The patches of Peripherals, and all other writes of `use`.
        self.patched, self.written = [], []

    def objects(self):
        cluster = super().objects()
        for name, spec in self.specs.items():
            cluster.peripherals[name]["spec"] |= spec
        if self.watcher:
            result = {"driver": DRIVER, "pool": "den", "device": KEYS, "request": "all"}
            cluster.claims["watcher"] = {
                "metadata": {"name": "recorder", "namespace": self.watcher},
                "spec": {},
                "status": {
                    "allocation": {"devices": {"results": [result | {"adminAccess": True}]}}
                },
            }
            status = cluster.peripherals[KEYS]["status"]
            status["claims"] = [*status.get("claims", ()), f"{self.watcher}/recorder"]
        return cluster

    def look(self):
        return replace(super().look(), has_reservation_policy=True)

    def run(self, *arguments, stdin=""):
        match arguments:
            case ("patch", kind, name, _, patch, *dry_run) if kind == PERIPHERALS:
                if not self.may_patch:
                    raise refused("Forbidden")
                if not dry_run:
                    spec = json.loads(patch.partition("=")[2])["spec"]
                    self.specs.setdefault(name, {}).update(spec)
                    word = next(word for word in NAMES if NAMES[word] == name)
                    self.patched.append(f"{word} {json.dumps(spec)}")
            case ("get", kind, *_) if kind == PERIPHERALS:
                return json.dumps({"items": [*self.objects().peripherals.values()]})
            case ("get", "deviceclasses.resource.k8s.io" | "deviceclass", *_):
                return "{}"
            case ("version", *_):
                return json.dumps({"serverVersion": {"major": "1", "minor": "34"}})
            case ("create" | "delete", *_) | (
                "patch",
                "deployments.apps" | "statefulsets.apps",
                *_,
            ):
                self.written.append(" ".join(arguments))
                return "{}"
            case ("patch", "resourceclaimtemplates.resource.k8s.io", *_):
                self.written.append(" ".join(arguments))
            case _:
                return super().run(*arguments, stdin=stdin)
        return ""


@pytest.fixture
def run(monkeypatch, capsys):
    """Return a function that runs `use` or `switch` for the game, and returns status and output."""

    def run(house, options, answers=None):
        def follow(_, __, workload, *___):
            if house.gets is not None and workload.name == "game":
                house.apps["game"].has = house.gets
                return bool(house.gets)
            return True

        monkeypatch.setattr(read_cluster, "read", house.read)
        monkeypatch.setattr(refresh, "of_workloads", house.read)
        monkeypatch.setattr(rollout, "follow", follow)
        monkeypatch.setattr(rollout, "INTERVAL", 0)
        monkeypatch.setattr(page_rights, "steps_to_grant", lambda *_: [])
        monkeypatch.setattr(page_rights, "steps_to_revoke", lambda *_: [])
        terminal, refusal = Person(answers), ""
        try:
            start = switch.switch if isinstance(options, switch.Options) else command.use
            status = start(house, terminal, options)
        except Problem as problem:
            status, refusal = problem.status, str(problem)
        return status, " ".join((*capsys.readouterr(), *terminal.questions, refusal))

    return run


def use(*devices, players=0, preset="", hidraw=False, **options):
    return command.Options(
        "deployment/game", Selection(devices, players, preset, hidraw=hidraw), **options
    )


SWITCH = switch.Options(["deployment/game"], yes=True)
IDLE = App("pink")


@pytest.mark.parametrize("force", [False, True])
@pytest.mark.parametrize(
    ("answers", "may_patch", "pattern"),
    [
        (None, True, UNSHARE),
        (["n"], True, "console.* of node den"),
        (["y"], False, "administrator"),
    ],
    ids=["a script", "the answer no", "no right"],
)
def test_the_node_keeps_its_keyboard_without_a_yes(run, force, answers, may_patch, pattern):
    house = House("keys:shared", may_patch=may_patch, game=IDLE)
    status, said = run(house, use("keys", force=force), answers)
    assert (status, house.patched, house.written) == (3, [], [])
    assert re.search(pattern, said)


@pytest.mark.parametrize(
    ("word", "watcher", "reservation"),
    [
        ("keys", "", {"reservedFor": "games"}),
        ("keys", "games", {"reservedFor": "games"}),
        ("keys", "tools", {}),
        ("red", "", {}),
    ],
)
def test_after_a_yes_a_keyboard_is_reserved_as_it_leaves_the_node(run, word, watcher, reservation):
    house = House(f"{word}:shared:letters", gets=word, watcher=watcher, game=IDLE)
    assert run(house, use(word), ["y"])[0] == 0
    assert house.patched == [f"{word} {json.dumps({'sharedWithNode': False} | reservation)}"]


@pytest.mark.parametrize(
    ("named", "options", "requests"),
    [
        ("keys", {}, "keys"),
        ("red keys tv", {}, "keys,tv"),
        ("keys", {"players": 2}, "keys"),
        ("", {"preset": "kiosk"}, "remote"),
        ("", {"preset": "kiosk", "players": 2}, "remote"),
        ("", {"preset": "reader"}, "controller"),
        ("", {}, None),
        ("", {"preset": "reader", "players": 2}, None),
        ("red", {"preset": "kiosk"}, None),
    ],
)
def test_each_request_that_can_get_a_keyboard_asks_to_reserve_it(named, options, requests):
    cluster = household("red keys tv")
    made = template_with(*(cluster.paired(NAMES[word]) for word in named.split()), **options)
    assert made.claim_annotations.get(f"{DRIVER}/reserve") == requests


@pytest.mark.parametrize("word", ["red", "tv"])
def test_a_shared_device_without_letters_stays_shared(run, word):
    house = House(f"{word}:shared", gets=word, game=IDLE)
    assert (run(house, use(word))[0], house.patched) == (0, [])


@pytest.mark.parametrize("option", [{"dry_run": True}, {"output": "yaml"}])
def test_a_preview_says_what_the_node_would_lose_and_changes_nothing(run, option):
    house = House("keys:shared", game=IDLE)
    status, said = run(house, use("keys", **option), [])
    assert (status, house.patched, house.written) == (0, [], [])
    assert re.search(f"End the sharing|{UNSHARE}", said)


WORK = App("keys", has="keys", namespace="work")
HAS_KEYS = App("keys", has="keys")
KIOSK = use(preset="kiosk")
# The household, the command -> the exit status, the patches of Peripherals, and a part of the output.
RESERVATIONS = {
    "the operator reserves a free keyboard": (partial(House, "keys", gets="keys", game=IDLE), use("keys"), 0, [], ""),
    "that needs no right": (partial(House, "keys", gets="keys", may_patch=False, game=IDLE), use("keys"), 0, [], "^(?!.*reserved)"),
    "use again": (partial(House, "keys:@games:lapses", game=HAS_KEYS), use("keys"), 0, [], ""),
    "the operator's reservation is handed over": (partial(House, "keys:@work:lapses", gets="keys", game=IDLE), use("keys"), 0, [RESERVE], "from the namespace work to games"),
    "not by a tenant": (partial(House, "keys:@work:lapses", may_patch=False, game=IDLE), use("keys"), 3, [], "stays reserved"),
    "not under a watcher": (partial(House, "keys:@work", watcher="work", game=IDLE), use("keys"), 3, [], "claim work/recorder watches"),
    "not under a watcher with --force": (partial(House, "keys:@work", watcher="work", game=IDLE), use("keys", force=True), 0, [], ""),
    "to the watcher's namespace": (partial(House, "keys:@work", watcher="games", gets="keys", game=IDLE), use("keys"), 0, [RESERVE], ""),
    "a stopped workload": (partial(House, "keys:@work", game=stopped()), use("keys"), 0, [], ""),
    "a handover": (partial(House, "keys:@work", gets="keys", game=IDLE), use("keys"), 0, [RESERVE], "from the namespace work to games"),
    "no needless handover": (partial(House, "keys:@work tv", gets="tv", game=IDLE), KIOSK, 0, [], ""),
    "no right to hand over": (partial(House, "keys:@work", may_patch=False, game=IDLE), use("keys"), 3, [], "stays reserved"),
    "--force takes nothing in use": (partial(House, "keys:@work", gets="", game=IDLE, desk=WORK), use("keys", force=True), 3, [], ""),
    "a reserved gamepad stays": (partial(House, "red:@kids", game=IDLE), use("red"), 3, [], "reserved for the namespace kids"),
    "other controllers": (partial(House, "keys:@games red", gets="red", game=HAS_KEYS), use("red"), 0, [RELEASE], ""),
    "--undo": (partial(House, "keys:@games", game=HAS_KEYS), use(undo=True), 0, [RELEASE], "End the reservation"),
    "--undo of the operator's reservation": (partial(House, "keys:@games:lapses", game=HAS_KEYS), use(undo=True), 0, [], "until ten minutes after"),
    "--undo when stopped": (partial(House, "keys:@games", game=stopped("keys")), use(undo=True), 0, [RELEASE], ""),
    "--undo --dry-run": (partial(House, "keys:@games", game=HAS_KEYS), use(undo=True, dry_run=True), 0, [], ""),
    "--undo beside a user": (partial(House, "keys:@games", game=stopped("keys"), kodi=HAS_KEYS), use(undo=True), 0, [], "stays reserved.*kodi"),
    "--undo beside a stopped user": (partial(House, "keys:@games", game=HAS_KEYS, kodi=stopped("kiosk")), use(undo=True), 0, [], "stays reserved"),
    "--undo of another namespace": (partial(House, "keys:@work", game=stopped("keys"), desk=WORK), use(undo=True), 0, [], ""),
    "--undo keeps a gamepad": (partial(House, "red:@games", game=App("red", has="red")), use(undo=True), 0, [], ""),
    "switch": (partial(House, "keys:@work", gets="keys", game=stopped("kiosk"), desk=WORK), SWITCH, 0, [RESERVE], "Hand keys.*\n.*Stop deployment work/desk"),
    "switch overrides the operator": (partial(House, "keys:@work:lapses", gets="keys", game=stopped("keys"), desk=WORK), SWITCH, 0, [RESERVE], "Hand keys"),
    "switch while the input is withheld": (partial(House, "keys:@games:withheld", gets="keys", game=stopped("keys"), desk=WORK), SWITCH, 0, [], "Stop deployment work/desk"),
    "switch under a watcher": (partial(House, "keys:@work:lapses", watcher="work", game=stopped("keys"), desk=WORK), SWITCH, 3, [], "claim work/recorder watches"),
    "switch to a free keyboard": (partial(House, "keys", gets="keys", game=stopped("keys")), SWITCH, 0, [], ""),
    "switch --dry-run": (partial(House, "keys:@work", game=stopped("keys"), desk=WORK), replace(SWITCH, dry_run=True), 0, [], "Hand keys"),
    "switch without the right": (partial(House, "keys:@work", may_patch=False, game=stopped("keys"), desk=WORK), SWITCH, 3, [], "stays reserved"),
    "switch leaves the node's keyboard": (partial(House, "keys:shared", game=stopped("kiosk")), SWITCH, 3, [], UNSHARE),
}  # fmt: skip


@pytest.mark.parametrize(
    ("setup", "options", "status", "patched", "pattern"), RESERVATIONS.values(), ids=RESERVATIONS
)
def test_reservations(run, setup, options, status, patched, pattern):
    house = setup()
    result, said = run(house, options)
    assert (result, house.patched) == (status, patched), said
    assert re.search(pattern, said), said
    if status:
        assert house.changes == []


def test_the_way_back_from_a_failed_switch_returns_the_keyboard(run):
    house = House("keys:@work", gets="", game=stopped("keys"), desk=WORK)
    run(house, replace(SWITCH, yes=False), ["y", "y"])
    assert house.patched == [RESERVE, 'keys {"reservedFor": "work"}']
    assert house.changes[-1] == "start desk 1"


@pytest.mark.parametrize(
    ("has_policy", "gets", "is_refused", "has_doubt"),
    [(True, "blue", False, False), (False, "red", True, False), (None, "blue", False, True)],
)
def test_only_the_policy_keeps_a_claim_from_a_reserved_gamepad(
    has_policy, gets, is_refused, has_doubt
):
    cluster = household("red:@kids blue", game=stopped())
    found = forecast_of(replace(cluster, has_reservation_policy=has_policy))
    assert [controller.name for controller in found.best.controllers] == [NAMES[gets]]
    assert (found.obstacle is not None, bool(found.doubt)) == (is_refused, has_doubt)


def test_the_claim_of_a_kiosk_skips_a_reserved_keyboard_without_the_policy():
    cluster = household("keys:@work tv", game=stopped("kiosk"))
    found = forecast_of(replace(cluster, has_reservation_policy=False))
    assert (found.obstacle, found.best.controllers[0].name) == (None, NAMES["tv"])


@pytest.mark.parametrize(
    ("error", "expected"), [(None, True), ("NotFound", False), ("", False), ("Forbidden", None)]
)
def test_the_policy_is_unknown_to_a_user_who_may_not_read_it(error, expected):
    keyboard = {"kind": "Peripheral", **household("keys:@work").peripherals[KEYS].raw}
    answers = {
        OVERVIEW: {"items": [keyboard]},
        "get mutating": {} if error is None else refused(error),
    }
    assert read_cluster.read(RecordedKubectl(answers)).has_reservation_policy is expected


@pytest.mark.parametrize("pads", ["keys:@work", "keys:shared"])
def test_the_page_knows_who_may_read_a_keyboard(pads):
    assert forecast_of(as_the_page_sees(household(pads, game=stopped("keys")))).obstacle


@pytest.mark.parametrize(
    ("pads", "app", "status", "pattern"),
    [
        ("keys:@games:withheld", HAS_KEYS, "problem", "No pod gets its input"),
        ("keys:@games:withheld tv", App("keys tv", has="keys tv"), "problem", "No pod gets its input"),
        ("keys:@work:lapses", App("keys"), "problem", "work until ten minutes after.*StatefulSet. $"),
        ("keys:@work", HAS_KEYS, "problem", "may not read.*reserved for the namespace work"),
        ("keys:@work", App("keys"), "problem", "Pending.*reserved for the namespace work"),
        ("keys:@work", App("kiosk"), "problem", "a remote or a keyboard.*reserved for the namespace work"),
        ("keys:shared", HAS_KEYS, "problem", f"console.*{UNSHARE}"),
        ("keys:shared", App("kiosk"), "problem", f"console.*{UNSHARE}"),
    ],
)  # fmt: skip
def test_doctor_says_who_has_the_keyboard(pads, app, status, pattern):
    findings = workloads.findings(household(pads, game=app))
    (found,) = (finding for finding in findings if finding.status != "ok")
    assert found.status == status
    assert re.search(pattern, f"{found.text} {found.command}")


OF_USE = 'device.attributes["bluetooth.liken.sh"].?reservedFor.orValue("") in ["", "default"]'
OF_POLICY = 'device.attributes["bluetooth.liken.sh"].?reservedFor.orValue("default") == "default"'
OWN = 'device.attributes["bluetooth.liken.sh"].?reservedFor.orValue("") != "games"'


@pytest.mark.parametrize(
    ("pads", "has", "selector", "status", "pattern"),
    [
        ("keys", "keys", OF_USE, "warning", "names the namespace default.* -o yaml$"),
        ("keys", "keys", OF_POLICY, "warning", "names the namespace default.* -o yaml$"),
        ("keys:@games", "keys", OF_USE, "problem", f"next pod.*`{re.escape(OF_USE)}` excludes"),
        ("keys:@games", "", OF_USE, "problem", f"Pending.*`{re.escape(OF_USE)}` excludes"),
        ("keys:@games", "", OWN, "problem", f"Pending.*`{re.escape(OWN)}` excludes"),
    ],
)
def test_doctor_names_a_selector_for_another_namespace(pads, has, selector, status, pattern):
    exactly = {
        "deviceClassName": "bluetooth-input",
        "selectors": [{"cel": {"expression": selector}}],
    }
    moved = App("kiosk", has=has, claim={"requests": [{"name": "remote", "exactly": exactly}]})
    found = workloads.findings(household(pads, game=moved))[0]
    assert found.status == status
    assert re.search(pattern, f"{found.text} {found.command}")
    assert "patch peripheral" not in found.command


def test_each_command_says_that_a_keyboard_belongs_to_the_node(capsys):
    known = household("keys:shared").paired(KEYS)
    assert listing.rows([known])[0].used_by == "the node"
    assert "No pod can get it" in devices.findings([known], None)[0].text
    assert re.search(UNSHARE, test_command.obstacle(known))
    next_step.suggest_next_step(RecordedKubectl({}), Person(), known, may_ask=False)
    assert re.search(UNSHARE, capsys.readouterr().err)


@pytest.mark.parametrize("pads", ["keys:withheld", "keys:withheld:off"])
def test_list_and_doctor_say_that_the_input_is_withheld(pads):
    known = household(pads, game=HAS_KEYS).paired(KEYS)
    assert listing.rows([known])[0].state == "input withheld"
    for (found,) in (listing.problems([known]), devices.findings([known], None)):
        assert (found.status, found.text) == ("problem", f"{known}: No pod gets its input.")


@pytest.mark.parametrize("pads", ["keys:@work", "keys:@work:lapses"])
def test_each_command_names_the_namespace_of_a_reserved_device(pads):
    known = household(pads).paired(KEYS)
    assert listing.rows([known])[0].used_by == "reserved for work"
    assert devices.findings([known], None)[0].command.endswith(" -n work")
    assert next_step.commands_for(known, "")[0][1].endswith(" -n work")
    assert (
        test_command._in_allowed_namespace(RecordedKubectl({}), Person(), known).namespace == "work"
    )
    with pytest.raises(Problem, match="use -n work"):
        test_command._in_allowed_namespace(
            RecordedKubectl({}, options=["--namespace=a"]), Person(), known
        )


PROTON = {"name": "PROTON_DISABLE_HIDRAW", "value": "1"}
REMOVAL = {"name": PROTON["name"], "$patch": "delete"}
OURS = {"annotations": {"bluetooth.liken.sh/proton-hidraw-off": "game"}}


def game_with(*env, metadata=None, **more):
    return App(
        pod={"containers": [{"name": "game", "env": [*env], **more}]}, metadata=metadata or {}
    )


@pytest.mark.parametrize(
    ("app", "options", "expected"),
    [
        (game_with(), use(), [PROTON]),
        (game_with(), use("red", hidraw=True), [PROTON]),
        (game_with(), KIOSK, []),
        (game_with(securityContext={"privileged": True}), use(), [{"name": "SDL_JOYSTICK_HIDAPI", "value": "0"}, PROTON]),
        (game_with(PROTON | {"value": "0"}), use(), []),
        (game_with(PROTON), use(undo=True), []),
        (game_with(PROTON, metadata=OURS), use(undo=True), [REMOVAL]),
        (game_with(PROTON, metadata=OURS), KIOSK, [REMOVAL]),
        (game_with(PROTON | {"value": "0"}, metadata=OURS), use(undo=True), []),
    ],
)  # fmt: skip
def test_a_game_gets_the_variable_of_proton_unless_the_user_has_set_it(run, app, options, expected):
    house = House("red tv", game=app)
    assert run(house, options)[0] == 0
    (call,) = (call for call in house.written if call.startswith("patch deployments"))
    containers = json.loads(call.partition("=")[2])["spec"]["template"]["spec"].get(
        "containers", ()
    )
    assert [entry for container in containers for entry in container.get("env", ())] == expected


class Updated(House):
    """A household whose claims were created without device taints."""

    def __init__(self, *, has_taints, is_stored):
        super().__init__("tv", game=App("kiosk", has="tv"))
        self.has_taints, self.is_stored = has_taints, is_stored

    def objects(self):
        cluster = super().objects()
        for template in cluster.templates.values():
            if not self.is_stored:
                del template["spec"]["spec"]["devices"]["requests"][0]["exactly"]["tolerations"]
        return cluster

    def run(self, *arguments, stdin=""):
        if arguments[0] == "version":
            return json.dumps({"serverVersion": {"major": "1", "minor": "35"}})
        if arguments[:2] == ("create", "--dry-run=server"):
            return stdin if self.has_taints else stdin.replace("tolerations", "dropped")
        return super().run(*arguments, stdin=stdin)


@pytest.mark.parametrize(
    ("has_taints", "is_stored", "verbs"),
    [(True, False, ["delete", "create"]), (True, True, []), (False, False, [])],
    ids=["from 1.35", "from 1.34", "still without taints"],
)
def test_lost_tolerations_are_found_and_repaired(run, has_taints, is_stored, verbs):
    house = Updated(has_taints=has_taints, is_stored=is_stored)
    findings = list(workloads.without_tolerations(house.look(), lambda _: has_taints))
    assert [found.command.endswith("--preset kiosk") for found in findings] == [True] * has_taints
    assert run(house, KIOSK)[0] == 0
    assert [call.split()[0] for call in house.written if not call.startswith("patch")] == verbs
    assert any("restartedAt" in call for call in house.written) is has_taints
