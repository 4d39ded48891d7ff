"""Publish the devices of a node as ResourceSlices."""

from typing import TYPE_CHECKING

from draplugin._deprecated import old_names

from .publisher import Publication, SlicePublisher
from .validate import Omission, cut_string, sanitize

__all__ = ["Omission", "Publication", "SlicePublisher", "cut_string", "sanitize"]

if not TYPE_CHECKING:
    __getattr__ = old_names(__name__)
