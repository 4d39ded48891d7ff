"""Any sequence of connections, key presses, desired states and restarts, compared with a model.

The model: a mirror has exactly the pressed keys of its device, if EV_KEY is desired. It keeps its
number while it is desired and the relay runs, and also over a restart if the number is reserved. No
mirror ever has a number that is reserved for another one. When a reservation ends, the mirror is
replaced, so that the last pod cannot read the keys of the next one. The new one may have another number.
"""

from __future__ import annotations

import pytest
from hypothesis import HealthCheck, settings
from hypothesis import strategies as st
from hypothesis.stateful import RuleBasedStateMachine, initialize, invariant, rule
from inputid import codes
from uinputrelay import DesiredNode, DesiredPeripheral, ReservedNumber
from uinputrelay._kernel import ioctls

from .devices import ADDRESS, BTN_EAST, BTN_SOUTH, OTHER, Bench, Reader, Source, gamepad, key

pytestmark = pytest.mark.lab
PAD = gamepad()
ADDRESSES = st.sampled_from([ADDRESS, OTHER])
BUTTONS = st.sampled_from([BTN_SOUTH, BTN_EAST])
TYPES = st.sampled_from(
    [None, frozenset({codes.EV_KEY}), frozenset({codes.EV_ABS}), frozenset[int]()]
)


class Machine(RuleBasedStateMachine):
    """Two gamepads of the same model, and one relay."""

    def __init__(self) -> None:
        super().__init__()
        self.sources: dict[str, Source] = {}
        self.pressed: dict[str, set[int]] = {}
        self.types: dict[str, frozenset[int] | None] = {}
        self.numbers: dict[str, int] = {}
        self.reserved: dict[str, ReservedNumber] = {}

    @initialize()
    def start(self) -> None:
        self.bench = Bench()

    @rule(address=ADDRESSES, types=TYPES)
    def set_types(self, address: str, types: frozenset[int] | None) -> None:
        self.types[address] = types
        self._apply()

    @rule(address=ADDRESSES)
    def remove(self, address: str) -> None:
        self.types.pop(address, None)
        self._apply()

    @rule()
    def apply_again(self) -> None:
        self._apply()

    @rule(address=ADDRESSES)
    def reserve(self, address: str) -> None:
        """Reserve the current number of a mirror."""
        if address in self.types:
            minor = self._minor(address)
            self.reserved[address] = ReservedNumber(13, minor, address, PAD.fingerprint)
            self._apply()

    @rule(address=ADDRESSES)
    def release(self, address: str) -> None:
        used = set[str | None]()
        if self.reserved.pop(address, None) and address in self.types:
            used = {node.device for node in self.bench.nodes(address)}
            del self.numbers[address]
        self._apply()
        assert not used & {node.device for node in self.bench.nodes()}

    @rule(address=ADDRESSES)
    def plug(self, address: str) -> None:
        if address not in self.sources:
            self.sources[address] = Source(PAD, address)
            self.pressed[address] = set()

    @rule(address=ADDRESSES)
    def unplug(self, address: str) -> None:
        if address in self.sources:
            self.sources.pop(address).unplug()
            self.pressed.pop(address)

    @rule(address=ADDRESSES, button=BUTTONS, down=st.booleans())
    def press(self, address: str, button: int, down: bool) -> None:
        if address in self.sources:
            self.sources[address].frame(key(button, int(down)))
            (self.pressed[address].add if down else self.pressed[address].discard)(button)

    @rule(address=ADDRESSES)
    def overflow(self, address: str) -> None:
        """Send more events than fit into the queue of the relay."""
        if address in self.sources:
            for n in range(60):
                self.sources[address].frame(key(BTN_SOUTH, n % 2), key(BTN_EAST, n % 2))
            self.pressed[address] = {BTN_SOUTH, BTN_EAST}

    @rule()
    def restart(self) -> None:
        self.bench.restart()
        self.numbers.clear()
        self._apply()

    @rule()
    def step(self) -> None:
        self.bench.engine.step(0)

    def _apply(self) -> None:
        peripherals = [
            DesiredPeripheral(address, None, (DesiredNode(PAD, types),))
            for address, types in self.types.items()
        ]
        self.bench.apply(*peripherals, reserved=self.reserved.values())
        self.numbers = {a: n for a, n in self.numbers.items() if a in self.types}
        for address in self.types:
            assert self.numbers.setdefault(address, self._minor(address)) == self._minor(address)

    def _minor(self, address: str) -> int:
        (node,) = self.bench.nodes(address)
        assert node.error == ""
        return node.minor or 0

    @invariant()
    def no_mirror_has_a_number_that_is_reserved_for_another(self) -> None:
        for address, number in self.numbers.items():
            others = [reserved.minor for a, reserved in self.reserved.items() if a != address]
            assert number not in others

    @invariant()
    def a_mirror_has_its_reserved_number(self) -> None:
        for address, number in self.numbers.items():
            if address in self.reserved:
                assert number == self.reserved[address].minor

    @invariant()
    def a_mirror_has_the_pressed_keys_of_its_device(self) -> None:
        self.bench.until(lambda _: self._all_attached(), "every device attached")
        self.bench.step_until_idle()
        for address, types in self.types.items():
            (node,) = self.bench.nodes(address)
            has_keys = types is None or codes.EV_KEY in types
            expected = self.pressed.get(address, set()) if has_keys else set()
            reader = Reader(node.path or "")
            assert ioctls.keys(reader.fd) == expected
            reader.close()

    def _all_attached(self) -> bool:
        return all(
            node.input_path == (self.sources[address].path if address in self.sources else None)
            for address in self.types
            for node in self.bench.nodes(address)
        )

    def teardown(self) -> None:
        for source in self.sources.values():
            source.unplug()
        if hasattr(self, "bench"):
            self.bench.close()


def test_the_end_of_a_reservation_matches_the_model() -> None:
    """Few random sequences have these steps."""
    machine = Machine()
    try:
        machine.start()
        machine.set_types(address=ADDRESS, types=None)
        machine.plug(address=ADDRESS)
        machine.reserve(address=ADDRESS)
        machine.press(address=ADDRESS, button=BTN_SOUTH, down=True)
        machine.a_mirror_has_the_pressed_keys_of_its_device()
        machine.release(address=ADDRESS)
        machine.a_mirror_has_the_pressed_keys_of_its_device()
    finally:
        machine.teardown()


@pytest.mark.timeout(600)
def test_any_sequence_matches_the_model() -> None:
    Machine.TestCase.settings = settings(
        max_examples=5,
        stateful_step_count=20,
        deadline=None,
        print_blob=True,
        suppress_health_check=list(HealthCheck),
    )
    Machine.TestCase().runTest()
