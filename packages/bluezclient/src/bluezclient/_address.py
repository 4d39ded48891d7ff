"""A Bluetooth device address, parsed from and printed in every common notation.

BlueZ prints `A0:AB:51:33:B7:12`, Kubernetes names allow `a0-ab-51-33-b7-12`, object paths contain
`dev_A0_AB_51_33_B7_12`. An address is never parsed from an object path: when an LE device reveals
its identity address, the path still contains the old private address, and only the `Address`
property is correct (BlueZ `src/device.c`, `device_update_addr`).
"""

from __future__ import annotations

import re
from dataclasses import dataclass
from typing import ClassVar, Self

_SPELLINGS = re.compile(
    r"[0-9a-f]{12}|[0-9a-f]{2}(:[0-9a-f]{2}){5}|[0-9a-f]{2}(-[0-9a-f]{2}){5}"
    r"|[0-9a-f]{2}(_[0-9a-f]{2}){5}",
    re.IGNORECASE | re.ASCII,
)


class AddressError(ValueError):
    """The text is not a Bluetooth address; the message quotes it."""


@dataclass(frozen=True, slots=True, order=True, init=False, repr=False)
class Address:
    """A 48-bit device address; addresses are hashable and ordered.

    `Address("a0-ab-51-33-b7-12")`, `Address("A0:AB:51:33:B7:12")`, `Address("A0_AB_51_33_B7_12")`
    and `Address("a0ab5133b712")` are equal. Any other text, such as an object path, raises
    `AddressError`.
    """

    value: int
    ZERO: ClassVar[Address]

    def __init__(self, spelling: str | Address) -> None:
        if isinstance(spelling, Address):
            number = spelling.value
        elif _SPELLINGS.fullmatch(spelling):
            number = int(re.sub(r"[:_-]", "", spelling), 16)
        else:
            raise AddressError(f"{spelling!r} is not a Bluetooth address like A0:AB:51:33:B7:12")
        object.__setattr__(self, "value", number)

    @classmethod
    def from_little_endian(cls, octets: bytes) -> Self:
        """Parse the six octets that HCI and the management socket use, least significant first."""
        if len(octets) != 6:
            raise AddressError(f"an address has 6 octets, not {len(octets)}")
        return cls(octets[::-1].hex())

    def _joined(self, separator: str) -> str:
        return self.value.to_bytes(6, "big").hex(separator)

    @property
    def colons(self) -> str:
        """The address as `A0:AB:51:33:B7:12`, the notation of BlueZ.

        It is used in D-Bus properties, storage directories and status fields.
        """
        return self._joined(":").upper()

    @property
    def dashes(self) -> str:
        """The address as `a0-ab-51-33-b7-12`, a DNS label and so a valid Kubernetes name."""
        return self._joined("-")

    @property
    def path_segment(self) -> str:
        """The last segment of a newly found device's object path: `dev_A0_AB_51_33_B7_12`."""
        return "dev_" + self._joined("_").upper()

    @property
    def little_endian(self) -> bytes:
        """The six octets that HCI and the management socket use, least significant first."""
        return self.value.to_bytes(6, "little")

    @property
    def is_static_random(self) -> bool:
        """Whether a random address is static: its top two bits are 11 (Core 6.B.1.3.2.1)."""
        return self.value >> 46 == 0b11

    def __bool__(self) -> bool:
        """Return False for the all-zero address, which stands for an unknown address."""
        return self.value != 0

    def __str__(self) -> str:
        return self.colons

    def __repr__(self) -> str:
        return f"Address({self.colons!r})"


Address.ZERO = Address("00:00:00:00:00:00")
