"""A user's name for a device is one text in the attribute `name`, in the plugin and on the page."""

from dataclasses import replace

import pytest
from bluetooth_operator.kinds.peripheral import Peripheral as OfOperator
from bluetooth_operator.plan.claims.resource_slice import devices
from bluetooth_web.views import Controller
from kubectl_bluetooth.cluster.lookup import matching
from kubectl_bluetooth.model.kinds.peripherals import Peripheral

from tools.compatibility.samples import world
from tools.compatibility.values import PAD, api_objects

AS_TYPED = (
    "Player 1",
    "太郎\u3000パッド",
    "Pad\u00a01",
    "👨\u200d👩\u200d👧 pad",
    "می\u200cخواهم",  # noqa: RUF001 - Persian
    "❤\ufe0f",
    "🏴\U000e0067\U000e0062\U000e0073\U000e0063\U000e0074\U000e007f",
    "\uf8ff Remote",
    "\U0001faff of a later Unicode",
    'Zoë "<b>" \\',
)
CHANGED = {
    "  Two   spaces ": "Two spaces",
    "a\nb\u2028c": "a b c",
    "Pad\x1b[2J\x9b1m": "Pad [2J 1m",
    "\u202edaP\u2067": "daP",
}


@pytest.mark.parametrize(
    ("typed", "shown"), [*((it, it) for it in AS_TYPED), *CHANGED.items()], ids=ascii
)
def test_all_three_show_the_same_and_a_search_for_it_finds_the_device(typed, shown):
    item, known = api_objects()["Peripheral"] | {"spec": {"alias": typed}}, world()
    objects = replace(known.objects, peripherals={PAD: OfOperator.parse(item)})
    attribute = devices(replace(known, cluster=objects))[0].attributes["name"]
    in_plugin = Peripheral.parse(item)
    assert (attribute, in_plugin.label, Controller.of(item).label) == (shown, shown, shown)
    assert matching([in_plugin], shown) == [in_plugin]
