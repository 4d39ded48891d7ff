"""A Peripheral keeps its reservation, and says whether its device has letters."""

from bluetooth_operator.kinds.peripheral import Peripheral

from .conftest import for_each


@for_each("peripheral-reserved.json")
def test_the_operator_reads_a_reserved_keyboard(stored) -> None:
    read = Peripheral.parse(stored.json("peripheral-reserved"))
    assert (read.spec.reserved_for, read.status.types_letters) == ("games", True)


@for_each("peripheral.json")
def test_a_peripheral_without_the_field_is_not_reserved(stored) -> None:
    assert Peripheral.parse(stored.json("peripheral")).spec.reserved_for == ""
