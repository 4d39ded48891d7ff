"""A web page for pairing controllers.

The modules of this package are not a public API. Use the command `bluetooth-web`.
"""

__version__ = "0.8.0"
