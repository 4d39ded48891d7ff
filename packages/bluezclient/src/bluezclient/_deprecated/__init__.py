"""The names of earlier releases. `_aliases` explains the tables."""

from bluezclient._aliases import Aliases, Code
from bluezclient._aliases import old_modules as old_modules

_CODE = "bluezclient._deprecated.code"
_EVIDENCE = {"wire": "cause", "sleeper": "sleeps"}
_PEER = {"heard_after": "seen_after", "asks": "agent_calls", "on_air": "in_range"}
_UNTIL = {"through_loss": "allow_unavailable"}

NAMES: dict[str, dict[str, str | Code]] = {
    "bluezclient": {
        "AdapterFate": "bluezclient:AdapterStatus",
        "OwnerLost": "bluezclient:BluetoothdNotRunning",
        "Seen": "bluezclient:SeenDevice",
        "Wire": "bluezclient:DisconnectCause",
        "is_sleeper": "bluezclient:sleeps_when_idle",
    },
}
MEMBERS: dict[str, dict[str, str | Code]] = {
    "bluezclient.address:Address": {"bluez": "path_segment"},
    "bluezclient.model:Availability": {"NO_OWNER": "NOT_RUNNING"},
    "bluezclient.model:Device": {"known": "has_bond"},
    "bluezclient.model:State": {"reason": Code(f"{_CODE}:State", "availability")},
    "bluezclient._pairing.pairing_window:PairingWindow": {
        "hold": Code(f"{_CODE}:PairingWindow", "bluezclient.Client.pairing_window")
    },
    "bluezclient.reasons:Evidence": {**_EVIDENCE},
    "bluezclient.reasons:Session": {"wire": "cause"},
    "bluezclient.storage.bond:Bond": {"sealed": "complete"},
    "bluezclient.testing.fakebluez:FakeBluez": {
        "ask": "call_agent",
        "hold_signals": "delay_signals",
        "vanish": "remove",
        "withdraw": "remove",
    },
    "bluezclient.testing.fakebluez:Peer": {**_PEER},
    "bluezclient.testing.loopback:LoopbackBroker": {"wire": "messages"},
}
CALLS: dict[str, dict[str, str] | Code] = {
    "bluezclient.client:Client.__init__": Code(
        f"{_CODE}:client",
        "bluezclient.Client.open",
        lambda args, kwargs: "keep_connectable" in kwargs or len(args) + len(kwargs) == 5,
    ),
    "bluezclient.client:Client.pairing_window": {"capability": "agent"},
    # Client inherits this method. With a row of its own, the warning names the public class.
    "bluezclient.client:Client.until": _UNTIL,
    "bluezclient.host:host_problems": {"bluez": "bluez_version"},
    "bluezclient._connection.live_state:LiveState.until": _UNTIL,
    "bluezclient._pairing.pairing_window:PairingWindow.__init__": Code(
        f"{_CODE}:window",
        "bluezclient.Client.pairing_window",
        lambda args, kwargs: "capability" in kwargs or (len(args) > 3 and isinstance(args[3], str)),
    ),
    "bluezclient._pairing.pairing_window:pairing_window": {
        "client": "bluez",
        "capability": "agent",
    },
    "bluezclient.reasons:Evidence.__init__": _EVIDENCE,
    "bluezclient.reasons:Session.__init__": {"wire": "cause"},
    "bluezclient.storage.watch:watch_bonds": {"cap": "max_wait", "churn": "min_interval"},
    "bluezclient.testing.fakebluez:FakeBluez.disconnect_device": {"reason": "cause"},
    "bluezclient.testing.fakebluez:FakeBluez.power": {"reason": "cause"},
    "bluezclient.testing.fakebluez:FakeBluez.stop": {"reason": "cause"},
    "bluezclient.testing.fakebluez:Peer.__init__": _PEER,
}

ALIASES = Aliases(NAMES, MEMBERS, CALLS)
old_names = ALIASES.old_names
with_old_names = ALIASES.with_old_names
