"""The module `bluezclient.pairing` of beb849b, whose names are in several modules now."""

from bluezclient._pairing.agent import Capability, Prompt, PromptHandler, PromptKind
from bluezclient._pairing.pairing_window import PairingWindow, pairing_window
from bluezclient._pairing.seen_devices import SeenDevice as Seen

__all__ = [
    "Capability",
    "PairingWindow",
    "Prompt",
    "PromptHandler",
    "PromptKind",
    "Seen",
    "pairing_window",
]
