"""Publish devices as ResourceSlices."""

from typing import TYPE_CHECKING

from draplugin._deprecated import old_names

from ._pools import DevicePool, PoolPublisher
from .publisher import Publication, SlicePublisher
from .validate import Omission, cut_string, sanitize

__all__ = [
    "DevicePool",
    "Omission",
    "PoolPublisher",
    "Publication",
    "SlicePublisher",
    "cut_string",
    "sanitize",
]

if not TYPE_CHECKING:
    __getattr__ = old_names(__name__)
