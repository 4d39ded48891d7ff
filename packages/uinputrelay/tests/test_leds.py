"""What is written to the LEDs of each model, and when."""

import pytest
from uinputrelay import DesiredPeripheral, DesiredState, InvalidValueError, Lights, Snapshot
from uinputrelay._feedback.leds import PATIENCE, SETTLE, Leds
from uinputrelay._handover.store import DescriptorStore
from uinputrelay._lights import led_values, shown_by

DUALSENSE, DUALSHOCK = (Snapshot("Pad", 5, 0x054C, product, 0) for product in (0x0CE6, 0x09CC))
SWITCH, XBOX = Snapshot("Pad", 5, 0x057E, 0x2009, 0), Snapshot("Pad", 5, 0x045E, 0x0B13, 0)


@pytest.mark.parametrize(
    ("snapshot", "lights", "texts"),
    [
        (DUALSENSE, Lights(3), ["1", "0", "1", "0", "1"]),
        (DUALSENSE, Lights(color="#FF0040"), ["255 0 64"]),
        (DUALSHOCK, Lights(2), ["64", "0", "0"]),
        (DUALSHOCK, Lights(2, "#0102ff"), ["1", "2", "255"]),
        (SWITCH, Lights(3, "#ff0040"), ["1", "1", "1", "0"]),
        (XBOX, Lights(1, "#ff0040"), []),
    ],
)
def test_each_model_shows_lights_in_its_own_way(snapshot, lights, texts):
    assert list(led_values(snapshot, lights).values()) == texts
    assert bool(shown_by(snapshot)) == bool(texts)
    assert led_values(snapshot, Lights()) == {}


@pytest.mark.parametrize("snapshot", [DUALSENSE, DUALSHOCK, SWITCH, XBOX])
def test_a_gamepad_that_waits_has_every_light_off(snapshot):
    values = led_values(snapshot, None)
    assert values.keys() == led_values(snapshot, Lights(1, "#ff0040")).keys()
    assert set(values.values()) <= {"0", "0 0 0"}


@pytest.mark.parametrize(
    "lights",
    [{"player": 0}, {"player": 5}, {"player": True}, {"color": "ff0040"}, {"color": 7}, []],
)
def test_invalid_lights_in_a_message_are_refused(lights):
    with pytest.raises(InvalidValueError, match=r"peripherals\[0\]\.lights"):
        DesiredState.from_mapping({"peripherals": [{"address": "A", "lights": lights}]})


def test_rumble_and_lights_survive_a_round_trip():
    state = DesiredState((DesiredPeripheral("A", rumble=True, lights=Lights(2, "#ff0040")),))
    assert DesiredState.from_mapping(state.to_mapping()) == state


class Device:
    def __init__(self, folder):
        self.folder, self.now = folder / "leds", 0.0
        self.leds = Leds(DescriptorStore(), lambda _: None, lambda: self.now)

    def register(self, *texts):
        for name, text in zip(("red", "green", "blue"), texts, strict=False):
            (self.folder / f"input7:{name}").mkdir(parents=True, exist_ok=True)
            (self.folder / f"input7:{name}/brightness").write_text(text)

    def after(self, seconds, color):
        self.now += seconds
        self.leds.update({self.folder: led_values(DUALSHOCK, Lights(color=color))} if color else {})
        return [path.read_text() for path in sorted(self.folder.glob("*/brightness"))][::-1]


def test_the_leds_are_written_when_the_driver_has_finished_and_get_its_values_back(tmp_path):
    device = Device(tmp_path)
    device.register("0")
    assert device.after(1, "#010203") == ["0"]
    device.register("0", "0", "0")
    assert device.after(1, "#010203") == ["0", "0", "0"]
    device.register("0", "0", "64")
    assert device.after(SETTLE, "#010203") == ["1", "2", "3"]
    assert device.after(0, "#040506") == ["4", "5", "6"]
    assert device.after(0, "") == ["0", "0", "64"]


def test_a_driver_without_leds_is_logged_once(tmp_path, caplog):
    device = Device(tmp_path)
    for seconds in (0, PATIENCE, 1):
        device.after(seconds, "#010203")
    assert caplog.text.count("cannot set the lights: the driver has no") == 1
