"""Defines `Refusal`, the answer for a free gamepad that is not lent to any claim."""

from __future__ import annotations

from typing import NamedTuple

from ...kinds.reasons import Reason


class Refusal(NamedTuple):
    """Why a gamepad is not lent, as the reason and the message of its condition Guest."""

    reason: Reason
    message: str
