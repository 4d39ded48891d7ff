"""The HTTP routes of the page. Each needs a login, unless its name begins with `public`."""

from . import controllers, pairings, programs, sessions
from .common import routes

__all__ = ["controllers", "pairings", "programs", "routes", "sessions"]
