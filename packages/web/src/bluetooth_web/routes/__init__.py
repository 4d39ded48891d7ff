"""The HTTP routes of the page. Each needs a login, unless its name begins with `public`."""

from . import controllers, login, pairings, players, programs
from .common import routes

__all__ = ["controllers", "login", "pairings", "players", "programs", "routes"]
