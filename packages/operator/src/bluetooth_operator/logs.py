"""Configures the log on standard error, as text for people or as JSON for log collectors.

Messages contain the names of devices, and a device chooses its own name. Both formats therefore
escape every character that could add a line or control a terminal.

A log call about an object passes the object's name in `extra`, always under the same keys:
`adapter`, `peripheral`, `request` and `claim`. The text format leaves these keys out, because the
messages already contain the names.
"""

from __future__ import annotations

import logging
import sys
from types import TracebackType

FORMATS = ("text", "json")
_OWN_PACKAGES = ("bluetooth_operator", "bluezclient", "draplugin", "uinputrelay")
_ExceptionInfo = (
    tuple[type[BaseException], BaseException, TracebackType | None] | tuple[None, None, None]
)


class TextFormatter(logging.Formatter):
    """Formats one line for each message, and a traceback below it."""

    def __init__(self) -> None:
        super().__init__("%(asctime)s %(levelname)s %(name)s: %(message)s")

    def formatMessage(self, record: logging.LogRecord) -> str:  # noqa: N802 - of the base class
        """Return the line for a log record, with unprintable characters escaped."""
        return escaped(super().formatMessage(record))

    def formatException(self, ei: _ExceptionInfo) -> str:  # noqa: N802 - of the base class
        """Return the traceback with each line escaped, because it can contain a device's name."""
        return "\n".join(map(escaped, super().formatException(ei).split("\n")))


def escaped(text: str) -> str:
    r"""Return the text with each unprintable character replaced by its escape sequence.

    >>> escaped("Pad\n\x1b[31m")
    'Pad\\n\\x1b[31m'
    """
    if text.isprintable():
        return text
    return "".join(
        character if character.isprintable() else ascii(character)[1:-1] for character in text
    )


def configure(form: str, level: int) -> None:
    """Send the log of this process to standard error.

    `form` is one of the `FORMATS`, and `level` is the lowest level of `logging` that is written.
    Only this project's packages write debug messages. Other libraries do not know what is secret:
    for example, dbus-fast can log a whole D-Bus reply (`_block_unexpected_reply`).
    """
    handler = logging.StreamHandler(sys.stderr)
    handler.setFormatter(formatter(form))
    logging.basicConfig(level=max(level, logging.INFO), handlers=[handler])
    if level < logging.INFO:
        for package in _OWN_PACKAGES:
            logging.getLogger(package).setLevel(level)


def formatter(form: str) -> logging.Formatter:
    """Return the log formatter for one of the `FORMATS`, "text" or "json"."""
    if form == "text":
        return TextFormatter()
    from pythonjsonlogger.json import JsonFormatter

    return JsonFormatter(
        ("levelname", "name", "message"),
        rename_fields={"levelname": "level", "name": "logger", "exc_info": "traceback"},
        timestamp="time",
    )
