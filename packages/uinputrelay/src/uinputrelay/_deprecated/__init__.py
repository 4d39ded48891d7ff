"""The names of earlier releases. `_aliases` explains the tables."""

from .._aliases import Aliases, Code
from .._aliases import old_modules as old_modules

_CODE = "uinputrelay._deprecated.code"

NAMES: dict[str, dict[str, str | Code]] = {
    "uinputrelay": {
        "Held": "uinputrelay:ReservedNumber",
        "NodeWish": "uinputrelay:DesiredNode",
        "PeripheralWish": "uinputrelay:DesiredPeripheral",
        "Wish": "uinputrelay:DesiredState",
    },
    "uinputrelay.cli": {"CLIENTS": Code("uinputrelay._serve:CLIENTS", "")},
    "uinputrelay.inputs._discovery": {
        "INPUT_MAJOR": "uinputrelay.model:INPUT_MAJOR",
        "used_minors": "uinputrelay.mirrors._numbers:used_minors",
    },
}
MEMBERS: dict[str, dict[str, str | Code]] = {
    "uinputrelay.client:Client": {
        "refusal": "last_error",
        "wish": Code(f"{_CODE}:Client", "apply"),
    },
    "uinputrelay.model:DesiredPeripheral": {"wake": Code(f"{_CODE}:DesiredPeripheral", "awake")},
    "uinputrelay.model:DesiredState": {"held": "reserved"},
    "uinputrelay.model:NodeState": {
        "held_back": Code(f"{_CODE}:NodeState", "`device`, which changes with a new mirror"),
        "real": "input_path",
        "wakeups": "reads",
    },
    "uinputrelay.model:Observed": {"wish": "desired_digest"},
}
CALLS: dict[str, dict[str, str] | Code] = {
    "uinputrelay.engine._reconcile:Engine.__init__": Code(
        f"{_CODE}:engine",
        # `select` does not replace `belongs`, because its arguments and its result are private.
        "`mirror_unlisted` in place of adopt, and omit pace, which has no effect. "
        "The argument belongs has no public replacement, and keeps working",
        lambda _, kwargs: kwargs.keys() & {"belongs", "adopt", "pace"},
    ),
    "uinputrelay.engine._reconcile:Engine.apply": {"wish": "desired", "fresh": ""},
    "uinputrelay.engine._reconcile:Engine.submit": {"wish": "desired", "fresh": ""},
    "uinputrelay.model:DesiredPeripheral.__init__": Code(
        f"{_CODE}:desired_peripheral",
        "awake",
        lambda args, kwargs: "wake" in kwargs or (len(args) > 5 and type(args[5]) is int),
    ),
    "uinputrelay.model:DesiredState.__init__": {"held": "reserved"},
    "uinputrelay.model:NodeState.__init__": Code(
        f"{_CODE}:node_state",
        "the keywords `input_path` and `reads`",
        lambda args, kwargs: (
            kwargs.keys() & {"real", "held_back", "wakeups"}
            or (len(args) > 8 and isinstance(args[8], int))
        ),
    ),
    "uinputrelay.model:Observed.__init__": Code(
        f"{_CODE}:observed",
        "the keyword `desired_digest`",
        lambda args, kwargs: "wish" in kwargs or len(args) == 5,
    ),
    "uinputrelay.snapshot:Snapshot.codes": {"kind": "event_type"},
}

ALIASES = Aliases(NAMES, MEMBERS, CALLS)
old_names = ALIASES.old_names
with_old_names = ALIASES.with_old_names
