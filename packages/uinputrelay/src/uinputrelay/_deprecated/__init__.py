"""The names of earlier releases. `_aliases` explains the tables."""

from .._aliases import Aliases, Code

_CODE = "uinputrelay._deprecated.code"

MODULES = {
    "uinputrelay.mirrorednode": "uinputrelay.engine._node",
    "uinputrelay.mirrorfactory": "uinputrelay.engine._factory",
    "uinputrelay.keptdevices": "uinputrelay.engine._kept",
    "uinputrelay.wakepress": "uinputrelay.engine._wakepress",
    "uinputrelay.eventloop": "uinputrelay.engine._eventloop",
    "uinputrelay.forwarder": "uinputrelay.forwarding._forwarder",
    "uinputrelay.forwardingthread": "uinputrelay.forwarding._thread",
    "uinputrelay.deadzones": "uinputrelay.forwarding._deadzones",
    "uinputrelay.discovery": "uinputrelay.inputs._discovery",
    "uinputrelay.hiddevices": "uinputrelay.inputs._addresses",
    "uinputrelay.hidparents": "uinputrelay.inputs._ownership",
    "uinputrelay.matching": "uinputrelay.inputs._matching",
    "uinputrelay.source": "uinputrelay.inputs._source",
    "uinputrelay.inputsnapshots": "uinputrelay.inputs._snapshots",
    "uinputrelay.mirror": "uinputrelay.mirrors._uinput",
    "uinputrelay.hidmirror": "uinputrelay.mirrors._keyboard",
    "uinputrelay.hiddescriptor": "uinputrelay.mirrors._hiddescriptor",
    "uinputrelay.mirrorspec": "uinputrelay.mirrors._spec",
    "uinputrelay.minors": "uinputrelay.mirrors._numbers",
    "uinputrelay.udevrule": "uinputrelay.mirrors._udevrule",
    "uinputrelay.state": "uinputrelay.kernel._state",
    "uinputrelay.statereader": "uinputrelay.kernel._statereader",
    "uinputrelay.restpositions": "uinputrelay.kernel._restpositions",
    "uinputrelay.supervisor": "uinputrelay.handover._supervisor",
    "uinputrelay.descriptorstore": "uinputrelay.handover._store",
    "uinputrelay.privileges": "uinputrelay.handover._privileges",
}
NAMES: dict[str, dict[str, str | Code]] = {
    "uinputrelay": {
        "Held": "uinputrelay:ReservedNumber",
        "NodeWish": "uinputrelay:DesiredNode",
        "PeripheralWish": "uinputrelay:DesiredPeripheral",
        "Wish": "uinputrelay:DesiredState",
    },
    "uinputrelay.cli": {"CLIENTS": "uinputrelay._serve:CLIENTS"},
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
        "held_back": Code(f"{_CODE}:NodeState", "device, which changes with a new mirror"),
        "real": "input_path",
        "wakeups": "reads",
    },
    "uinputrelay.model:Observed": {"wish": "desired_digest"},
}
CALLS: dict[str, dict[str, str] | Code] = {
    "uinputrelay.engine._reconcile:Engine.__init__": Code(
        f"{_CODE}:engine",
        "select and mirror_unlisted",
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
        "the keywords input_path and reads",
        lambda args, kwargs: (
            kwargs.keys() & {"real", "held_back", "wakeups"}
            or (len(args) > 8 and isinstance(args[8], int))
        ),
    ),
    "uinputrelay.model:Observed.__init__": Code(
        f"{_CODE}:observed",
        "the keyword desired_digest",
        lambda args, kwargs: "wish" in kwargs or len(args) == 5,
    ),
    "uinputrelay.snapshot:Snapshot.codes": {"kind": "event_type"},
}

ALIASES = Aliases(MODULES, NAMES, MEMBERS, CALLS)
ALIASES.install()
