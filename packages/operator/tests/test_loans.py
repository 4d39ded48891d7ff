"""Which free gamepad is lent to which running claim, and what the relay and the user are told."""

from dataclasses import replace

import pytest
from bluetooth_operator import names
from bluetooth_operator.claims.guests import GuestOption
from bluetooth_operator.claims.parameters import AxisFilter, Lights, Parameters
from bluetooth_operator.claims.prepared import PreparedController, delivered
from bluetooth_operator.kinds.conditions import rfc3339
from bluetooth_operator.kinds.device_policies import DevicePolicies, taint_rule
from bluetooth_operator.kinds.peripheral import GuestStatus
from bluetooth_operator.kinds.player_request import PlayerRequest
from bluetooth_operator.kinds.resource_claim import AllocatedClaim
from bluetooth_operator.plan.actions import Call, Disconnect, SetTrusted, WriteStatus
from bluetooth_operator.plan.claims.player_requests import answers
from bluetooth_operator.plan.claims.relay_state import desired_state
from bluetooth_operator.plan.peripherals import peripherals
from bluetooth_operator.plan.plan import plan
from bluetooth_operator.plan.usage.connecting import connections
from bluetooth_operator.plan.usage.devices_delaying_restart import devices_in_use
from bluetooth_operator.world import Preparation
from bluezclient import Address
from draplugin import Allocation, Claim, ClaimRef, OpaqueConfig, Toleration
from inputid.codes import EV_ABS, EV_KEY, EV_REL
from uinputrelay import Axis, Observed, PeripheralState
from uinputrelay import Lights as RelayLights

from .conftest import NOW, PAD, PAD_NODE, RADIO, REMOTE_NODE, Build, mirror
from .test_hidraw import TOUCHPAD
from .test_player_groups import CHANGING
from .wiring import controller_handler

RED, BLUE, FRIEND = Address("A0:00:00:00:00:01"), Address("A0:00:00:00:00:02"), PAD
GAME, SECOND_GAME = ClaimRef("games", "kart", "c1"), ClaimRef("games", "chess", "c2")
FOREIGN = ClaimRef("office", "slides", "c3")
ATTRIBUTES = 'device.attributes["bluetooth.liken.sh"]'
ASLEEP = Toleration(names.TAINT_DISCONNECTED, "Exists", effect="NoExecute")
OPTION = GuestOption("pads", (f'{ATTRIBUTES}.inputKind == "gamepad"',), (ASLEEP,))
PARAMETERS = Parameters(
    axes={"ABS_X": AxisFilter(fuzz=4)},
    feedback=frozenset({"rumble"}),
    lights=Lights(player=1),
    order="switchedOn",
)
CLASSES = {"pads": (f"has({ATTRIBUTES}.input)",)}
LISTED = DevicePolicies(CLASSES, are_listed=True, are_current=True)
WITH_LETTERS = replace(PAD_NODE, types={**PAD_NODE.types, 1: (16, 17, 0x130, 0x131)})
BTN_LEFT = 0x110
NUMBERS = {RED: 7, BLUE: 8, FRIEND: 9}


def claimed(address=RED, claim=GAME, *options, **changes):
    node = delivered(mirror(number=NUMBERS[address]))
    facts = {"place": 0, "group": "pad", "guest_options": options or (OPTION,), **changes}
    numbers = frozenset({(node.major, node.minor)})
    return PreparedController(claim, address, PARAMETERS, (node,), numbers, **facts)


def allocated(claim, device):
    allocation = Allocation("pad", names.DRIVER, "node-1", device)
    return AllocatedClaim(claim, (allocation,), (f"{claim.namespace}/pod",), pod_uids=("p1",))


def household(
    *, nodes=(PAD_NODE,), spec=None, status=None, device=None, states=None, blue=PAD_NODE, **changes
):
    """A game has RED, which is off. FRIEND is on and free, and BLUE is off and free.

    The first four arguments describe FRIEND, and `states` are changes of what the relay reports.
    `blue` is the input node of BLUE.
    """
    build = Build()
    pads = [
        build.pad(address=it, path=f"/org/bluez/hci0/{it}", connected=False) for it in (RED, BLUE)
    ]
    pads.append(build.pad(**device or {}))
    objects = [build.peripheral_object() for _ in (RED, BLUE)]
    for raw, address in zip(objects, (RED, BLUE), strict=True):
        raw["metadata"] |= {"name": address.dashes, "uid": address.dashes}
    objects.append(build.peripheral_object(**spec or {}) | {"status": status or {}})
    snapshots = {RED: (PAD_NODE,), BLUE: (blue,), FRIEND: nodes}
    bonds = [replace(build.stored(*own), device=address) for address, own in snapshots.items()]
    states = {FRIEND: waiting_for(RED), **(states or {})}
    relay = tuple(
        PeripheralState(
            address.colons,
            tuple(mirror(node, NUMBERS[address] + index) for index, node in enumerate(own)),
            **states.get(address, {}),
        )
        for address, own in snapshots.items()
    )
    facts = {
        "cluster": build.cluster(peripherals=objects, bonds=bonds),
        "relay": Observed(relay),
        "prepared": (claimed(),),
        "allocated": (allocated(GAME, RED.dashes),),
        "policies": LISTED,
        "kubernetes": (1, 37),
    }
    world = build.world(**facts | changes)
    return replace(world, bluez=replace(world.bluez, devices={pad.path: pad for pad in pads}))


def waiting_for(*seats):
    possible = tuple(address.colons for address in (*seats, FRIEND))
    return {
        "guest": True,
        "seat": FRIEND.colons,
        "possible_seats": possible,
        "can_join": bool(seats),
    }


def written(world, address=FRIEND):
    """The write of a Peripheral's status, or None if there is none."""
    writes = (action for action in peripherals(world) if isinstance(action, WriteStatus))
    return next((write for write in writes if write.metadata.name == address.dashes), None)


def guest_condition(world, address=FRIEND):
    conditions = written(world, address).status.conditions
    return next((found for found in conditions if found.type == "Guest"), None)


def entry(world, address=FRIEND):
    return next(it for it in desired_state(world).peripherals if it.address == address.colons)


def host_of(world):
    """The first gamepad of the group in which FRIEND is a guest, or None if nobody reads FRIEND."""
    groups = [group for group in desired_state(world).player_groups if FRIEND.colons in group]
    is_read = any(node.types != frozenset() for node in entry(world).nodes)
    assert bool(groups) == is_read == entry(world).guest == bool(written(world).status.guest)
    return Address(groups[0][0]) if groups else None


def rules(selector, effect="NoSchedule", age=0, **changes):
    taint = {"key": "example.com/broken", "effect": effect, "timeAdded": rfc3339(NOW - age)}
    spec = {"taint": taint} | ({} if selector is None else {"deviceSelector": selector})
    rule = taint_rule({"metadata": {"name": "broken"}, "spec": spec}, "node-1")
    return {"policies": replace(LISTED, rules=(rule,) if rule else ()), **changes}


def asking(*selectors, tolerations=(ASLEEP,)):
    return {"prepared": (claimed(RED, GAME, GuestOption("pads", selectors, tolerations)),)}


def tolerating(effect, seconds=None):
    return asking(tolerations=(Toleration("example.com/broken", "Exists", "", effect, seconds),))


def of_class(*selectors):
    return {"policies": replace(LISTED, classes={"pads": selectors})}


def cel(expression):
    return {"selectors": [{"cel": {"expression": expression}}]}


EXPONENTIAL = "[1]" + ".map(x, {x: x})" * 40 + ".size() > 0"
TWO_GAMES = {"prepared": (claimed(), claimed(BLUE, SECOND_GAME))}
TWO_TENANTS = {"prepared": (claimed(), claimed(BLUE, FOREIGN))}
WITHOUT_GUESTS = {
    "prepared": (claimed(), claimed(BLUE, FOREIGN, guest_options=(), group="")),
    "allocated": (allocated(GAME, RED.dashes), allocated(FOREIGN, BLUE.dashes)),
}
RESERVE = f"""run: kubectl patch peripheral {FRIEND.dashes} --type merge -p '{{"spec": {{"reservedFor": "games"}}}}'"""
EXCLUDING = GuestOption("pads", ("false",))
OFF = {"device": {"connected": False}}
WAS_LENT = {"status": {"guest": {"claim": str(GAME), "pods": ["games/pod"]}}}
UNINFORMED = {
    "the classes are not listed": {"policies": DevicePolicies()},
    "the rules are forbidden": {"policies": DevicePolicies(CLASSES, problem="forbidden")},
    "a watch is broken": {"policies": replace(LISTED, are_current=False)},
    "the claims are not listed": {"allocated": None},
    "the API server is away": {"api_reachable": False},
}

LENT = {
    "a free gamepad": {},
    "it is off": OFF,
    "the relay is away": {"relay": None},
    "the relay has no mirrors yet": {"relay": Observed()},
    "it is reserved for the namespace": {"spec": {"reservedFor": "games"}},
    "it is reserved for one of two tenants": TWO_TENANTS | {"spec": {"reservedFor": "games"}},
    "another tenant has a sound server": {
        "allocated": (allocated(GAME, RED.dashes), allocated(FOREIGN, f"{RADIO.dashes}-media"))
    },
    "another tenant has a remote": WITHOUT_GUESTS | {"blue": REMOTE_NODE},
    "the second alternative matches": {"prepared": (claimed(RED, GAME, EXCLUDING, OPTION),)},
    "a second claim excludes it": {"prepared": (claimed(), claimed(BLUE, SECOND_GAME, EXCLUDING))},
    "two requests of one claim match": {"prepared": (claimed(), claimed(BLUE, group="second"))},
    "its claim ended a minute ago": {"releases": {FRIEND: NOW - 60}},
    "the clock was set back": {"releases": {FRIEND: NOW + 3600}},
    "a rule for another driver": rules({"driver": "gpu.example.com"}),
    "a rule for another node": rules({"pool": "node-2"}),
    "a rule for another device": rules({"device": BLUE.dashes}),
    "a rule without an effect": rules({}, "None"),
    "a rule without a selector in 1.37": rules(None),
    "a rule whose selector fails": rules(cel(f"{ATTRIBUTES}.gpu")),
    "a rule for a missing class": rules({"deviceClassName": "gpus"}),
    "a tolerated rule": rules({}) | tolerating("NoSchedule"),
    "a rule that is tolerated forever": rules({}, "NoExecute", 99) | tolerating("NoExecute"),
    "a rule that is still tolerated": rules({}, "NoExecute", 29) | tolerating("NoExecute", 30),
    **{f"a loan goes on if {name}": WAS_LENT | facts for name, facts in UNINFORMED.items()},
    "an unlisted class may exclude a second claim": WAS_LENT
    | TWO_GAMES
    | {"policies": DevicePolicies()},
}


@pytest.mark.parametrize("facts", LENT.values(), ids=LENT)
def test_a_gamepad_is_lent(facts):
    assert host_of(household(**facts)) == RED


REFUSED = {
    "guests are off": ({"lends_gamepads": False}, "Disabled", "administrator"),
    "blocked": ({"spec": {"trusted": False}}, "Unavailable", "blocked"),
    "shared": ({"spec": {"sharedWithNode": True}}, "Unavailable", "shared"),
    "being unpaired": ({"spec": {"deleting": True}}, "Unavailable", "unpaired"),
    "an invalid spec": ({"spec": {"reservedFor": 7}}, "Unavailable", "invalid"),
    "letter keys": ({"nodes": (WITH_LETTERS,)}, "Unavailable", "typing"),
    "a remote that is declared a gamepad": (
        {"nodes": (REMOTE_NODE,), "spec": {"inputKind": "gamepad"}}, "Unavailable", "controls"
    ),
    "the only player is watched": ({"preparing": [Preparation(watched={RED})]}, "Unavailable", "watches"),
    "never connected": ({"nodes": ()}, "Pending", "not known yet"),
    "reserved": ({"spec": {"reservedFor": "office"}}, "Reserved", RESERVE),
    "two tenants": (TWO_TENANTS, "SeveralNamespaces", "node-1: games, office."),
    "another tenant has a gamepad": (WITHOUT_GUESTS, "SeveralNamespaces", RESERVE),
    "the same before the claims are listed": (
        WITHOUT_GUESTS | WAS_LENT | {"allocated": None}, "SeveralNamespaces", ""
    ),
    "a reservation would not help": (
        WITHOUT_GUESTS | {"nodes": (replace(PAD_NODE, vendor=1),)}, "OtherModel", ""
    ),
    "another tenant's claim is only allocated": (
        {"allocated": (allocated(FOREIGN, BLUE.dashes),)}, "SeveralNamespaces", ""
    ),
    "two claims": (TWO_GAMES, "SeveralClaims", "games/chess, games/kart"),
    "the claim excludes it": (asking("true", "false"), "NotSelected", "games/kart excludes"),
    "the class excludes it": (of_class("false"), "NotSelected", "DeviceClass pads excludes"),
    "the class is gone": ({"policies": replace(LISTED, classes={})}, "NotSelected", "not exist"),
    "a selector fails": (asking(f"{ATTRIBUTES}.gpu"), "NotSelected", "fails"),
    "a selector is invalid": (asking("("), "NotSelected", "does not evaluate"),
    "a selector has a loop": (asking(EXPONENTIAL), "NotSelected", "has a loop"),
    "there are too many selectors": (
        asking(*(f"{n} >= 0" for n in range(110))), "NotSelected", "Together"
    ),
    "off without a toleration": (OFF | asking(tolerations=()), "Tainted", "Switch it on"),
    "off in a cluster without taints": (
        OFF | asking(tolerations=()) | {"taints_supported": False}, "Tainted", "Switch it on"
    ),
    "an unreadable CDI file": ({"corrupt_files": ("/cdi/a.json",)}, "Tainted", "/cdi/a.json"),
    "a rule for the driver": (rules({"driver": names.DRIVER}), "Tainted", "Rule broken"),
    "a rule for the device": (rules({"pool": "node-1", "device": PAD.dashes}), "Tainted", ""),
    "a rule for the class": (rules({"deviceClassName": "pads"}), "Tainted", ""),
    "a rule with a loop": (rules(cel(EXPONENTIAL)), "Tainted", "may give"),
    "a rule without a selector in 1.36": (rules(None, kubernetes=(1, 36)), "Tainted", ""),
    "a rule that evicts": (rules({}, "NoExecute"), "Tainted", ""),
    "a toleration has run out": (
        rules({}, "NoExecute", 30) | tolerating("NoExecute", 30), "Tainted", ""
    ),
    "another model": ({"nodes": (replace(PAD_NODE, vendor=1),)}, "OtherModel", "games/kart"),
    "its claim has just ended": ({"releases": {FRIEND: NOW - 59}}, "RecentlyClaimed", ""),
    "it ended before a restart": (
        {"status": {"releasedAt": rfc3339(NOW - 59)}}, "RecentlyClaimed", ""
    ),
    "the status still has it": ({"status": {"claims": ["games/own"]}}, "RecentlyClaimed", ""),
    **{name: (facts, "Pending", "is reading") for name, facts in UNINFORMED.items()},
    "a block needs no list": (
        WAS_LENT | {"policies": DevicePolicies(), "spec": {"trusted": False}}, "Unavailable", ""
    ),
    "the earlier loan was to another claim": (
        {"status": {"guest": {"claim": "games/old"}}, "allocated": None}, "Pending", ""
    ),
}  # fmt: skip


@pytest.mark.parametrize(("facts", "reason", "words"), REFUSED.values(), ids=REFUSED)
def test_a_gamepad_is_not_lent_and_its_condition_says_why(facts, reason, words):
    world = household(**facts)
    found = guest_condition(world)
    assert host_of(world) is None
    assert (found.status, found.reason) == ("Unknown" if reason == "Pending" else "False", reason)
    assert words in found.message


NO_CONDITION = {
    "no claim takes guests": {"prepared": (claimed(guest_options=()),)},
    "it is a remote": {"nodes": (REMOTE_NODE,), "spec": {"inputKind": "remote"}},
    "it is allocated": WAS_LENT | {"allocated": (allocated(SECOND_GAME, FRIEND.dashes),)},
    "it is being prepared": WAS_LENT | {"preparing": [Preparation(controllers={FRIEND})]},
}


@pytest.mark.parametrize("facts", NO_CONDITION.values(), ids=NO_CONDITION)
def test_a_device_that_cannot_be_a_guest_has_no_such_condition(facts):
    world = household(**facts)
    assert (host_of(world), guest_condition(world)) == (None, None)


def test_a_gamepad_in_a_prepared_claim_is_no_guest_even_if_that_claim_is_not_listed_yet():
    own = claimed(FRIEND, SECOND_GAME, guest_options=(), group="")
    state = desired_state(household(prepared=(claimed(), own), **WAS_LENT))
    assert state.player_groups == ((RED.colons, BLUE.colons),)


def test_a_reserved_gamepad_goes_to_the_claim_of_its_own_namespace():
    assert host_of(household(**TWO_TENANTS, spec={"reservedFor": "office"})) == BLUE


def test_the_relay_forwards_only_the_buttons_and_sticks_of_a_guest_with_the_claims_settings():
    world = household(
        nodes=(REMOTE_NODE, PAD_NODE, TOUCHPAD.snapshot), spec={"inputKind": "gamepad"}
    )
    guest = entry(world)
    assert [node.types for node in guest.nodes] == [frozenset(), None, frozenset()]
    assert (guest.axes, guest.rumble, guest.lights) == ({0: Axis(4, None)}, True, RelayLights())
    assert desired_state(world).player_groups == ((RED.colons, BLUE.colons, FRIEND.colons),)
    assert {number.address for number in desired_state(world).reserved} == {RED.colons}


@pytest.mark.parametrize("inputs", [None, frozenset({"joystick", "mouse"})])
def test_a_guest_gives_only_the_events_of_a_joystick_whatever_the_claim_asks_for(inputs):
    keys = (BTN_LEFT, *PAD_NODE.types[EV_KEY])
    with_mouse = replace(PAD_NODE, types={**PAD_NODE.types, EV_KEY: keys, EV_REL: (0, 1)})
    host = replace(claimed(BLUE), parameters=replace(PARAMETERS, inputs=inputs))
    game = {"prepared": (host,), "allocated": (allocated(GAME, BLUE.dashes),)}
    (node,) = entry(household(nodes=(with_mouse,), blue=with_mouse, **game)).nodes
    assert node.types == {EV_KEY, EV_ABS}


PLAYING = {FRIEND: waiting_for(RED) | {"seat": RED.colons}, RED: {"seat": FRIEND.colons}}
STATES = {
    "it plays": ({"states": PLAYING}, ("True", "Playing"), 1, (1,)),
    "a player is free": ({}, ("True", "Ready"), None, (1,)),
    "the claimed pad is on": ({"states": {FRIEND: waiting_for()}}, ("True", "Waiting"), None, ()),
    "the relay is away": ({"relay": None}, ("Unknown", "Pending"), None, ()),
}


@pytest.mark.parametrize(("facts", "shown", "player", "possible"), STATES.values(), ids=STATES)
def test_the_peripheral_shows_where_a_guest_plays(facts, shown, player, possible):
    world = household(**facts)
    status, found = written(world).status, guest_condition(world)
    assert (found.status, found.reason) == shown
    assert (status.player, status.possible_players) == (player, possible)
    assert status.guest == GuestStatus("games/kart", ("games/pod",))
    assert (status.claims, status.pods) == ((), ())


@pytest.mark.parametrize(("can_join", "reason"), [(False, "Waiting"), (True, "Ready")])
def test_the_relay_decides_whether_a_second_guest_can_replace_the_first(can_join, reason):
    second = {"guest": True, "seat": BLUE.colons, "possible_seats": (RED.colons, BLUE.colons)}
    world = household(states=PLAYING | {BLUE: second | {"can_join": can_join}})
    assert written(world, RED).status.player is None
    assert guest_condition(world, BLUE).reason == reason


async def test_the_next_pod_keeps_the_order_of_a_guest_and_a_claimed_gamepad():
    """RED has an empty battery. FRIEND is player 1 as a guest, and BLUE is player 2."""
    world = household(prepared=(claimed(), claimed(BLUE, place=1)), states=PLAYING)
    pads = world.bluez.devices.items()
    on = {path: replace(pad, connected=pad.address != RED) for path, pad in pads}
    world = replace(world, bluez=replace(world.bluez, devices=on))
    handler = controller_handler(lambda: world)
    await handler.unprepare(GAME)
    world = replace(household(prepared=(), states={FRIEND: {}}), bluez=world.bluez)
    given = tuple(Allocation("pad", names.DRIVER, "node-1", it.dashes) for it in (BLUE, FRIEND))
    config = (OpaqueConfig("FromClaim", names.DRIVER, CHANGING),)
    devices = await handler.prepare(Claim("games", "kart", "c9", given, config))
    assert [device.device for device in devices] == [FRIEND.dashes, BLUE.dashes]


# The players of the programs that ran one after another -> the players of the next game.
EVENINGS = {
    "a film between two games": ([(FRIEND, BLUE, RED), (RED,)], (FRIEND, BLUE, RED)),
    "the later game decides": ([(FRIEND, BLUE, RED), (BLUE, RED, FRIEND)], (BLUE, RED, FRIEND)),
    "a smaller game in between": ([(FRIEND, BLUE, RED), (RED, BLUE)], (RED, BLUE, FRIEND)),
}


@pytest.mark.parametrize(("earlier", "expected"), EVENINGS.values(), ids=EVENINGS)
async def test_the_order_of_the_players_outlasts_the_programs_in_between(earlier, expected):
    def all_on(players):
        prepared = tuple(claimed(pad, place=place) for place, pad in enumerate(players))
        world = household(prepared=prepared, states={FRIEND: {}})
        on = {path: replace(pad, connected=True) for path, pad in world.bluez.devices.items()}
        return replace(world, bluez=replace(world.bluez, devices=on))

    handler = controller_handler(lambda: world)
    for players in earlier:
        world = all_on(players)
        await handler.unprepare(GAME)
    world = all_on(())
    given = tuple(Allocation("pad", names.DRIVER, "node-1", pad.dashes) for pad in NUMBERS)
    config = (OpaqueConfig("FromClaim", names.DRIVER, CHANGING),)
    devices = await handler.prepare(Claim("games", "kart", "c9", given, config))
    assert [device.device for device in devices] == [pad.dashes for pad in expected]


def test_one_event_names_a_loan_and_no_later_change_of_the_guest_repeats_it():
    world = household()
    first = written(world)
    notes = [event.note for event in first.events if "guest" in event.note]
    assert notes == ["The gamepad is lent to claim games/kart as a guest. Its pods are: games/pod."]
    status = Build.as_json(first.status)
    assert written(household(status=status)) is None
    assert written(household(status=status, states=PLAYING)).events == ()


def test_the_end_of_a_claim_is_recorded_and_the_loan_begins_a_minute_later():
    world = household(releases={FRIEND: NOW - 10})
    assert written(world).status.released_at == rfc3339(NOW - 10)
    assert plan(world).next_deadline == NOW + 50


@pytest.mark.parametrize(
    ("device", "step"), [({}, SetTrusted), ({"trusted": False}, Disconnect)], ids=["1st", "2nd"]
)
def test_unpairing_a_guest_waits_for_no_pod(device, step):
    world = household(spec={"deleting": True}, device=device, states=PLAYING, **WAS_LENT)
    assert any(isinstance(action, step) for action in peripherals(world))
    assert guest_condition(world).reason == "Unavailable"


@pytest.mark.parametrize("is_lent", [True, False])
def test_a_restart_of_bluetoothd_waits_for_a_connected_guest(is_lent):
    in_use = devices_in_use(household(lends_gamepads=is_lent))
    assert [controller.address for controller in in_use] == ([FRIEND] if is_lent else [])


@pytest.mark.parametrize("is_lent", [True, False])
def test_the_node_connects_a_guest_that_waits_for_its_host(is_lent):
    device = {"connected": False, "reconnect_mode": "host"}
    calls = list(connections(household(device=device, lends_gamepads=is_lent)))
    assert calls == ([Call(RADIO, FRIEND)] if is_lent else [])


def asking_for_player_1(world):
    asked = replace(world.objects.peripherals[FRIEND], player_request=PlayerRequest(1, NOW))
    known = {**world.objects.peripherals, FRIEND: asked}
    return replace(world, cluster=replace(world.objects, peripherals=known))


def test_a_user_can_give_a_waiting_guest_the_only_player():
    world = asking_for_player_1(household())
    assert (entry(world).wanted_seat, list(answers(world))) == (RED.colons, [])


def test_a_user_cannot_give_a_guest_the_player_of_a_claimed_gamepad_that_is_on():
    world = asking_for_player_1(household(states={FRIEND: waiting_for()}))
    (answer,) = answers(world)
    assert entry(world).wanted_seat == ""
    assert "claimed gamepad that is on" in answer.events[0].note
