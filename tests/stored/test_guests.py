"""The record of a claim with guests and a vacant player opens whole."""

from bluetooth_operator import names
from bluetooth_operator.claims.prepared import prepared_controllers
from draplugin import cdi

from tools.compatibility.samples.gamepad import MIRROR
from tools.compatibility.samples.guests import OPTION, VACANT, VACANT_MIRROR

from .conftest import for_each

pytestmark = for_each("cdi-guests")


def test_a_claim_keeps_its_options_and_the_device_file_of_its_vacant_player(stored):
    store = cdi.Store(stored.folder / "cdi-guests", names.CDI_KIND)
    (claimed,) = prepared_controllers(store.claims())
    (vacant,) = claimed.vacant
    assert claimed.guest_options == (OPTION,)
    assert (vacant.address, vacant.model, vacant.player) == (VACANT, claimed.address, 2)
    assert not claimed.moved([MIRROR])
    assert not vacant.moved([VACANT_MIRROR])
