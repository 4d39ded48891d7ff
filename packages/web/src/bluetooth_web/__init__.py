"""A web page for pairing controllers. Its modules are no API; see the command `bluetooth-web`."""

__version__ = "0.4.0"
