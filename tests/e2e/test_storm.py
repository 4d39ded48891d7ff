"""Five gamepads connect, play and leave at random, while the relay and the operator are killed.

Four of them play one game, and the fifth belongs to another pod. In the second test, two of the four
are guests. Each gamepad has a button of its own, so the output of the pods shows whose press has
arrived where. Each test prints its seed and its steps, and TEST_SEED repeats them.
"""

import asyncio
import os
import random
import signal
from contextlib import AsyncExitStack
from dataclasses import dataclass, field
from pathlib import Path

import pytest
from bluetooth_operator.kinds.resources import PAIRINGREQUESTS, PERIPHERALS
from draplugin.kube import PODS, RESOURCECLAIMS
from evdev import ecodes
from kubectl_bluetooth.model.claims.selection import Selection
from kubectl_bluetooth.model.claims.template import devices_for
from kubectl_bluetooth.model.kinds.claims import GUESTS, KEEP_ROOM

from harness.bluetooth import inputs
from harness.bluetooth.controllers import Modelled
from harness.bluetooth.controllers.models import MODELS
from harness.scenario.scenario import DOMAIN, ControllerModel, Scenario, condition
from harness.scenario.waiting import until
from harness.seeds import seed

pytestmark = [pytest.mark.cluster, pytest.mark.timeout(1800)]

STEPS = 120
STEPS_WITH_GUESTS = 60
WISH = f"{DOMAIN}/player"
# For each model: its button, the field of its report for that button, and the value of the field.
BUTTONS = {
    "dualsense": (ecodes.BTN_SOUTH, 9, 2),
    "dualshock": (ecodes.BTN_EAST, 6, 4),
    "xbox-series": (ecodes.BTN_TL, 0, 64),
    "8bitdo": (ecodes.BTN_TR, 0, 32),
    "xbox-one-s": (ecodes.BTN_START, 0, 2048),
}
NEIGHBOUR = "xbox-one-s"
# The mirror of the 8BitDo has other codes for the shoulder buttons and for Start.
OF_8BITDO = {
    ecodes.BTN_WEST: ecodes.BTN_TL,
    ecodes.BTN_Z: ecodes.BTN_TR,
    ecodes.BTN_TR: ecodes.BTN_START,
}


@dataclass(eq=False)
class Pad:
    """A gamepad, and what the pods have to read of it."""

    model: str
    scenario: Scenario
    pod: str
    sent: list[int] = field(default_factory=list)
    checked: int = 0
    # The mirror that it has to feed, or None if its next press may choose one.
    mirror: str | None = None
    # Whether it was pressed in this connection. Before that, a short press may be lost.
    has_played: bool = False
    # Whether the operator has seen all of this connection, and so knows why it ends.
    is_watched: bool = True

    @property
    def is_on(self):
        return self.scenario.controller.usable

    @property
    def is_down(self):
        return self.sent[-1:] == [1]

    async def toggle(self):
        controller = self.scenario.controller
        report = controller.model.reports[0]
        _, index, value = BUTTONS[self.model]
        await controller.send(report.at_rest() if self.is_down else report.having(index, value))
        self.sent.append(int(not self.is_down))


class Storm:
    def __init__(self, system, pads):
        self.system = system
        self.pads = pads
        self.dice = random.Random(seed())
        self.pods = {}
        # The player number of each mirror of the game.
        self.numbers = {}
        # How many more steps the operator stays dead.
        self.steps_without_operator = 0

    @property
    def players(self):
        return [pad for pad in self.pads if pad.pod == "game"]

    async def read(self):
        """Return for each button what the pods have read: the pod, the mirror and the value."""
        found = {button: [] for button, _, _ in BUTTONS.values()}
        for pod, scenario in self.pods.items():
            codes = {}
            for line in scenario.output(pod):
                assert not line.startswith("gone "), line
                if line.startswith("reading "):
                    _, path, name = line.split(" ", 2)
                    codes[path] = OF_8BITDO if "8BitDo" in name else {}
                    continue
                path, name, value = line.split()
                code = ecodes.ecodes[name]
                button = codes[path].get(code, code)
                assert button in found, f"nobody has sent {line}"
                if value != "2":  # a repeat
                    found[button].append((pod, path, int(value)))
        return found

    async def check(self):
        def is_complete(found):
            return all(len(found[BUTTONS[it.model][0]]) >= len(it.sent) for it in self.pads)

        sent = {pad.model: pad.sent[pad.checked :] for pad in self.pads}
        found = await until(f"{sent}", self.read, is_complete, logs=self.system.logs, seconds=90)
        for pad in self.pads:
            events = found[BUTTONS[pad.model][0]]
            assert [value for _, _, value in events] == pad.sent, f"{pad.model}: lost or doubled"
            for pod, path, _ in events[pad.checked :]:
                assert pod == pad.pod, pad.model
                assert pad.mirror in (None, path), f"{pad.model} has changed its player"
                pad.mirror = path
            pad.checked = len(events)
        used = [pad.mirror for pad in self.pads if pad.is_on and pad.has_played]
        assert len(set(used)) == len(used), "two gamepads are one player"

    async def wake(self, pad):
        await pad.scenario.controller.wake()
        await pad.scenario.controller.wait_usable()
        await asyncio.to_thread(
            inputs.wait_for, pad.scenario.address, MODELS[pad.model].input_nodes
        )
        pad.has_played = False
        pad.is_watched = self.system.operator.running
        if pad.is_watched:
            await self.is_listed(pad, connected=True)

    async def press(self, pad):
        if not pad.has_played:
            if pad.mirror is None and pad in self.players:
                self.forget_the_absent()
            await pad.toggle()
            await self.check()
            pad.has_played = True
        for _ in range(self.dice.randint(1, 5)):
            await pad.toggle()

    async def leave(self, pad, how):
        controller = pad.scenario.controller
        await getattr(controller, how)()
        await controller.wait_connected(False)
        if pad.is_down:
            pad.sent.append(0)  # the relay has to release the button

        async def nodes():
            return await asyncio.to_thread(pad.scenario.input_nodes)

        await until("no input node", nodes, lambda found: not found, logs=self.system.logs)
        await self.check()
        if self.system.operator.running:
            await self.is_listed(pad, connected=False)
        # After a lost link it has to return to its player.
        if how == "sleep" or not pad.is_watched:
            pad.mirror = None

    def forget_the_absent(self):
        """A gamepad that joins may take the player of one that the relay does not see yet."""
        for pad in self.players:
            if not (pad.is_on and pad.has_played):
                pad.mirror = None

    async def is_listed(self, pad, connected):
        await pad.scenario.wait_for_device(
            f"{pad.model} with connected: {connected}",
            lambda it: it.get("attributes", {}).get("connected") == {"bool": connected},
        )

    async def kill_relay(self):
        pid = self.system.relay.pid

        async def children():
            return Path(f"/proc/{pid}/task/{pid}/children").read_text().split()

        (child,) = await until("the relay", children, bool, logs=self.system.logs)
        os.kill(int(child), signal.SIGKILL)

    async def kill_operator(self, steps):
        self.system.operator.kill()
        self.steps_without_operator = steps
        for pad in self.pads:
            pad.is_watched = False

    async def start_operator(self):
        self.steps_without_operator = 0
        if not self.system.operator.running:
            await asyncio.to_thread(self.system.start_operator)

    async def exchange(self, pad, other):
        """Let `pad` wish for the player of `other`, and perhaps kill a process meanwhile."""
        victim = self.dice.choice(("nobody", "relay", "operator"))
        delay = self.dice.uniform(0, 0.5)
        print(f"  {pad.model} and {other.model}; kill {victim} after {delay:.2f} s", flush=True)
        await self.start_operator()
        for each in (pad, other):
            if each.is_down:
                await each.toggle()
        await self.check()
        wish = {"metadata": {"annotations": {WISH: str(self.numbers[other.mirror])}}}
        await pad.scenario.api.patch(PERIPHERALS, pad.scenario.name, wish)
        await asyncio.sleep(delay)
        if victim == "relay":
            await self.kill_relay()
        elif victim == "operator":
            await self.kill_operator(0)
            await self.start_operator()
        await pad.scenario.wait_for(
            "the end of the wish",
            PERIPHERALS,
            pad.scenario.name,
            lambda it: WISH not in it["metadata"].get("annotations", {}),
        )
        pad.mirror, other.mirror = other.mirror, pad.mirror
        for each in (pad, other):
            await self.press(each)

    async def step(self):
        dice = self.dice
        on = [pad for pad in self.pads if pad.is_on]
        off = [pad for pad in self.pads if not pad.is_on]
        playing = [pad for pad in on if pad.has_played]
        rivals = [pad for pad in playing if pad in self.players]
        weights = {
            "wake": 5 if off else 0,
            "press": 5 if on else 0,
            "sleep": 2 if on else 0,
            "vanish": 2 if on else 0,
            "wish": 1 if len(rivals) > 1 else 0,
            "kill the relay": 1,
            "kill the operator": 1 if self.system.operator.running else 0,
        }
        (action,) = dice.choices(list(weights), list(weights.values()))
        print(action, {pad.model: pad.mirror for pad in on}, flush=True)
        if action == "wake":
            await self.wake(dice.choice(off))
        elif action == "press":
            for pad in dice.sample(on, dice.randint(1, len(on))):
                await self.press(pad)
        elif action in ("sleep", "vanish"):
            await self.leave(dice.choice(on), action)
        elif action == "wish":
            await self.exchange(*dice.sample(rivals, 2))
        elif action == "kill the relay":
            await self.kill_relay()
            for pad in playing:
                await self.press(pad)
        else:
            await self.kill_operator(dice.randint(1, 4))
        await self.check()
        if self.steps_without_operator:
            self.steps_without_operator -= 1
        else:
            await self.start_operator()

    async def start_pod(self, name, scenario, claim, gamepads):
        await scenario.api.create(RESOURCECLAIMS, claim)
        await scenario.api.create(PODS, scenario.pod_manifest(name, name))
        await scenario.wait_until_started(name)
        await scenario.wait_for_output("the mirrors", lambda it: len(it) >= gamepads, name)
        self.pods[name] = scenario

    async def start_own_pod(self, pad):
        claim = pad.scenario.claim_manifest({"wakePress": False}, pad.pod)
        await self.start_pod(pad.pod, pad.scenario, claim, 1)

    async def start_game(self, annotations):
        scenario = self.players[0].scenario
        claim = scenario.claim_manifest(name="game")
        claim["metadata"]["annotations"] = annotations
        claim["spec"]["devices"] = devices_for(Selection(players=4))
        await self.start_pod("game", scenario, claim, 4)

    async def join(self, pad):
        """Press a gamepad of the game for the first time, and learn the number of its mirror."""
        await self.press(pad)
        await self.check()
        peripheral = await pad.scenario.wait_for(
            "a player", PERIPHERALS, pad.scenario.name, lambda it: it["status"].get("player")
        )
        self.numbers[pad.mirror] = peripheral["status"]["player"]


async def paired(stack, system, client, namespace, name):
    controller = await stack.enter_async_context(Modelled(system.logs, name))
    facts = ControllerModel(name, "", "joystick", MODELS[name].input_nodes)
    scenario = Scenario(client, system, controller, facts, namespace)
    await scenario.pair(name)
    await scenario.wait_until_stored()
    await client.delete(PAIRINGREQUESTS, name, namespace)
    return Pad(name, scenario, "neighbour" if name == NEIGHBOUR else "game")


async def test_each_press_reaches_its_own_pod_and_player_exactly_once(system, client, namespace):
    print(f"TEST_SEED={seed()}", flush=True)
    async with AsyncExitStack() as stack:
        pads = [await paired(stack, system, client, namespace, name) for name in BUTTONS]
        storm = Storm(system, pads)
        first = pads[0].scenario
        await storm.start_own_pod(pads[-1])
        await storm.start_game({})
        for pad in storm.players:
            await storm.join(pad)

        for _ in range(STEPS):
            await storm.step()

        # A gamepad plays on the mirror of the first one, which is then blocked.
        await storm.start_operator()
        for pad in pads:
            if not pad.is_on:
                await storm.wake(pad)
            await storm.is_listed(pad, connected=True)
            await storm.leave(pad, "sleep")
        await storm.wake(pads[2])
        await storm.press(pads[2])
        await storm.check()
        assert storm.numbers[pads[2].mirror] == 1
        await client.patch(PERIPHERALS, first.name, {"spec": {"trusted": False}})
        await first.wait_for_device("the block", lambda it: "unavailable" in it["attributes"])
        await storm.press(pads[2])
        await storm.check()


async def test_guests_keep_their_players_until_a_claim_takes_them(system, client, namespace):
    """The game has room for all four gamepads, so each press has to arrive, as without guests."""
    print(f"TEST_SEED={seed()}", flush=True)
    async with AsyncExitStack() as stack:
        claimed = ("dualsense", "dualshock", NEIGHBOUR)
        pads = [await paired(stack, system, client, namespace, name) for name in claimed]
        storm = Storm(system, pads)
        await storm.start_own_pod(pads[-1])
        await storm.start_game({GUESTS: "pad", KEEP_ROOM: "pad"})
        for pad in storm.players:
            await storm.join(pad)
        for name in ("8bitdo", "xbox-series"):
            guest = await paired(stack, system, client, namespace, name)
            await guest.scenario.wait_for(
                "the loan",
                PERIPHERALS,
                guest.scenario.name,
                lambda it: condition(it, "Guest").get("reason") == "Ready",
            )
            storm.pads.append(guest)
            await storm.join(guest)
        assert sorted(storm.numbers.values()) == [1, 2, 3, 4]

        for _ in range(STEPS_WITH_GUESTS):
            await storm.step()

        # A pod claims a guest that plays. From then on only that pod reads it.
        await storm.start_operator()
        if not guest.is_on:
            await storm.wake(guest)
        await storm.press(guest)
        if guest.is_down:
            await guest.toggle()
        await storm.check()
        guest.pod = "owner"
        guest.mirror = None
        await storm.start_own_pod(guest)
        for pad in storm.pads:
            if pad.is_on:
                await storm.press(pad)
        await storm.check()
