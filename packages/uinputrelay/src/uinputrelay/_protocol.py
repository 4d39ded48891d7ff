"""The protocol between the relay and its client: one JSON object per line.

    client: {"version": 1, "desired": {...}}
            {"version": 1, "ping": true}
    relay:  {"version": 1, "observed": {...}}
            {"version": 1, "error": {"name": "too-large", "message": "..."}}
            {"version": 1, "pong": true}

The client sends a ping when it has sent nothing else for PING_INTERVAL. The engine's thread has to
respond before the relay sends the first state or a pong. So both sides notice a process or thread
that hangs: they close a connection on which nothing arrives for TIMEOUT.

A line with a state also has the marker ``format`` (see ``_formats``); ``version`` stays 1, because
both sides refuse any other. Both sides ignore unknown members. If one side cannot
understand the other, the error says which to update.

An invalid message does not change the state of the relay. The relay only closes the connection
after a TIMEOUT and the errors too-large, superseded and not-permitted.
"""

from __future__ import annotations

import json

from msgspec import Struct

from . import _checks as checks
from . import _formats
from ._checks import InvalidValueError
from ._model import DesiredState, Observed

VERSION = 1
PING_INTERVAL = 2.0  # s
TIMEOUT = 5.0  # s
LIMIT = 4 << 20  # bytes per line; 256 peripherals with three nodes each take about 1 MiB

TOO_LARGE = "too-large"
NOT_JSON = "not-json"
UNKNOWN_VERSION = "unknown-version"
INVALID = "invalid"
SUPERSEDED = "superseded"
NOT_PERMITTED = "not-permitted"


class MessageError(Exception):
    """An error that the relay reports to a client; ``name`` is one of the constants above."""

    def __init__(self, name: str, message: str) -> None:
        super().__init__(f"{name}: {message}")
        self.name = name
        self.message = message


class _Error(Struct):
    name: checks.ShortText
    message: checks.Text = ""


def desired_line(desired: DesiredState) -> bytes:
    """Encode a desired state."""
    return _encode({**_formats.MARKER, "desired": desired.to_mapping()})


def observed_line(observed: Observed) -> bytes:
    """Encode an observed state as one line for the client."""
    return _encode({**_formats.MARKER, "observed": observed.to_mapping()})


def ping_line() -> bytes:
    """Encode a ping of the client."""
    return _encode({"ping": True})


def pong_line() -> bytes:
    """Encode the response to a ping."""
    return _encode({"pong": True})


def error_line(error: MessageError) -> bytes:
    """Encode an error."""
    return _encode({"error": {"name": error.name, "message": error.message}})


def read_request(line: bytes) -> DesiredState | None:
    """Decode a line of the client: a state, or None for a ping. Raises MessageError."""
    message = _decode(line, "relay")
    if "ping" in message:
        return None
    try:
        return DesiredState.from_mapping(message.get("desired"))
    except InvalidValueError as error:
        raise MessageError(INVALID, str(error)) from None


def read_response(line: bytes) -> Observed | MessageError | None:
    """Decode a line of the relay: a state, an error, or None for a pong. Raises MessageError."""
    message = _decode(line, "client")
    if "pong" in message:
        return None
    try:
        if "error" in message:
            reported = checks.convert(message["error"], _Error, "error")
            return MessageError(reported.name, reported.message)
        return Observed.from_mapping(message.get("observed"))
    except InvalidValueError as error:
        raise MessageError(INVALID, str(error)) from None


def _encode(members: dict[str, object]) -> bytes:
    return json.dumps({"version": VERSION, **members}, separators=(",", ":")).encode() + b"\n"


def _decode(line: bytes, reader: str) -> dict[str, object]:
    """Return the members of a message. ``reader`` is this side: relay or client."""
    try:
        message = json.loads(line)
    except (ValueError, RecursionError) as error:
        raise MessageError(NOT_JSON, f"a line is not JSON: {str(error)[:200]}") from None
    if not isinstance(message, dict):
        raise MessageError(INVALID, "message: expected an object")
    if type(message.get("version")) is not int or message["version"] != VERSION:
        version = checks.printable(message.get("version"))
        raise MessageError(UNKNOWN_VERSION, f"expected version {VERSION}, got {version}")
    try:
        return _formats.members(message, "message")
    except _formats.LaterFormatError as error:
        raise MessageError(UNKNOWN_VERSION, f"{error}; update the {reader}") from None
    except InvalidValueError as error:
        raise MessageError(INVALID, str(error)) from None
