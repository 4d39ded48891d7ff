"""The objects of the real python-evdev and pyudev."""

from contextlib import closing

import evdev
import pytest
import pyudev

from inputid import Capabilities, classes, properties

pytestmark = pytest.mark.lab


def test_all_that_they_give_for_a_gamepad_is_a_gamepad():
    axis = evdev.AbsInfo(0, 0, 255, 0, 0, 5)
    with (
        evdev.UInput({1: [304, 305], 3: [(0, axis), (1, axis)]}) as made,
        closing(evdev.InputDevice(made.device.path)) as dev,
    ):
        node = pyudev.Devices.from_device_file(pyudev.Context(), dev.path)
        whole = Capabilities.from_node(dev.path)
        assert classes(whole) == ("joystick",)
        for read in (Capabilities.from_device, Capabilities.from_node, Capabilities.from_sysfs):
            assert (read(dev), read(node)) == (whole, whole)
        for value in (
            made,
            node.properties,
            node.attributes,
            dev.capabilities(),
            dev.capabilities(verbose=True),
        ):
            assert properties(value) == properties(whole)
        for value in (
            node.parent,
            node.parent.attributes,
            node.parent.properties,
            dict(node.parent.properties),
        ):
            assert Capabilities.from_attributes(value) == whole.replace(x=None, y=None)
        assert classes(dev.capabilities(verbose=True, absinfo=False)) == ("joystick",)
