"""The addresses of the page. Only those whose name begins with `public` need no login."""

from . import controllers, pairings, programs, sessions
from .common import routes

__all__ = ["controllers", "pairings", "programs", "routes", "sessions"]
