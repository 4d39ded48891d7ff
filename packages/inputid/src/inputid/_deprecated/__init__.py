"""The names of earlier releases. `_aliases` explains the tables."""

from .._aliases import Aliases

_RULE = {"says": "summary", "reads": "facts", "device": "example"}
_STEP = {"reached": "applied"}

MEMBERS = {"inputid.rules:Rule": _RULE, "inputid.rules:Step": _STEP}
CALLS = {
    "inputid.props:classes_in": {"found": "values"},
    "inputid.rules:Rule.__init__": _RULE,
    "inputid.rules:Step.__init__": _STEP,
}
STEP_KEYS = {"says": "summary", "device": "example", **_STEP}

ALIASES = Aliases({}, {}, MEMBERS, CALLS)
ALIASES.install()
