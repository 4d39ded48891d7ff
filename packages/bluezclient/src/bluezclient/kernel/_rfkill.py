"""Finds out which radios are blocked by rfkill.

bluetoothd shows the block only until a client tries to switch the radio on. The kernel refuses that
with a general error, and the property PowerState is "off" from then on (BlueZ 5.87, Linux 7.2). So
this module reads the kernel's rfkill switches itself.
"""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass, replace
from pathlib import Path

from bluezclient._model import State

SWITCHES = Path("/sys/class/rfkill")


@dataclass(frozen=True, kw_only=True)
class Block:
    """The state of one radio's rfkill switch: blocked by software, by hardware, or not at all."""

    radio: str
    soft: bool = False
    hard: bool = False

    @property
    def is_active(self) -> bool:
        """Whether this rfkill switch blocks its radio, by software or by hardware."""
        return self.soft or self.hard


def blocks(switches: Path = SWITCHES) -> Iterator[Block]:
    """Yield the rfkill switch of each Bluetooth radio. Raises OSError if they cannot be listed."""
    for switch in sorted(switches.iterdir()):
        if _text(switch / "type") == "bluetooth":
            yield Block(
                radio=_text(switch / "name"),
                soft=_text(switch / "soft") == "1",
                hard=_text(switch / "hard") == "1",
            )


def with_blocks(state: State, switches: Path = SWITCHES) -> State:
    """Return bluetoothd's state, with each radio that rfkill keeps off marked as blocked."""
    if all(radio.powered for radio in state.adapters.values()) or not switches.exists():
        return state
    blocked = {f"/org/bluez/{block.radio}" for block in blocks(switches) if block.is_active}
    adapters = {
        path: replace(radio, power_state="off-blocked")
        if path in blocked and not radio.powered
        else radio
        for path, radio in state.adapters.items()
    }
    return replace(state, adapters=adapters)


def _text(path: Path) -> str:
    """Return the text of a sysfs file, or an empty string if the radio was unplugged meanwhile."""
    try:
        return path.read_text().strip()
    except OSError:
        return ""
