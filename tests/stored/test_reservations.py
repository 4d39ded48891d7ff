"""A Peripheral keeps its reservation, and says whether its device has letters."""

from bluetooth_operator import names
from bluetooth_operator.claims.prepared import prepared_controllers
from bluetooth_operator.kinds.peripheral import Peripheral, Reservation
from draplugin import cdi
from kubectl_bluetooth.model.kinds import peripherals

from tools.compatibility.samples.reservations import UNTIL

from .conftest import for_each


@for_each("peripheral-reserved.json")
def test_the_operator_reads_a_reserved_keyboard(stored) -> None:
    read = Peripheral.parse(stored.json("peripheral-reserved"))
    assert (read.spec.reserved_for, read.status.types_letters) == ("games", True)


@for_each("peripheral-reserved-by-claim.json")
def test_the_operator_and_the_plugin_read_the_reservation_in_the_status(stored) -> None:
    item = stored.json("peripheral-reserved-by-claim")
    assert Peripheral.parse(item).status.reservation == Reservation("games", UNTIL)
    known = peripherals.Peripheral.parse(item)
    assert (known.reserved_for, known.reservation_lapses) == ("games", True)


@for_each("cdi-reserve")
def test_a_prepared_claim_still_asks_for_its_reservation(stored) -> None:
    store = cdi.Store(stored.folder / "cdi-reserve", names.CDI_KIND)
    (claimed,) = prepared_controllers(store.claims())
    assert claimed.reserves


@for_each("peripheral.json")
def test_a_peripheral_without_the_field_is_not_reserved(stored) -> None:
    assert Peripheral.parse(stored.json("peripheral")).spec.reserved_for == ""
