"""The HTTP routes of the page. Each needs a login, unless its name begins with `public`."""

from . import controllers, login_cookie_and_logout, pairings, programs
from .common import routes

__all__ = ["controllers", "login_cookie_and_logout", "pairings", "programs", "routes"]
