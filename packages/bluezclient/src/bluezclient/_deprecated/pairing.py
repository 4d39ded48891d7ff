"""The module `bluezclient.pairing` of beb849b, whose names are in several modules now."""

from bluezclient.agent import Capability, Prompt, PromptHandler, PromptKind
from bluezclient.pairing_window import PairingWindow, pairing_window
from bluezclient.seen_devices import SeenDevice as Seen

__all__ = [
    "Capability",
    "PairingWindow",
    "Prompt",
    "PromptHandler",
    "PromptKind",
    "Seen",
    "pairing_window",
]
