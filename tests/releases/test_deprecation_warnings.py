"""Each deprecation warning names a public replacement that exists, or says that there is none.

The tests trigger every warning as an error, which ends the old call before it does anything. An old
call therefore needs only those arguments by which it is recognised.
"""

from __future__ import annotations

import builtins
import enum
import importlib
import inspect
import re
import sys
import warnings
from collections.abc import Callable, Iterator
from functools import partial
from pathlib import Path

import inputid
import pytest
from inputid._deprecated import RENAMED

from tools.compatibility.python_names import resolve

ROOT = Path(__file__).parents[2]
WITH_ALIASES = ("bluezclient", "uinputrelay", "draplugin")
NO_REPLACEMENT = ("it has no public replacement, and keeps working", "it has no effect")
# In a sentence, a name has a dot or an underscore, is in CamelCase or backticks, or is called.
NAME = re.compile(r"\w+(?:\.\w+)+|(?<=`)\w+(?=`)|\w+(?=\()|\w*_\w*|(?<!\. )\b[A-Z]\w+")


class OldRecorder:
    def dropped(self, items):
        pass


# The arguments after `self` of each old call that needs more than other keywords.
OLD_CALLS = {
    "Claim.__init__": ((), {"raw": {}}),
    "Client.__init__": ((), {"keep_connectable": True}),
    "DesiredPeripheral.__init__": ((), {"wake": 1}),
    "DeviceRequestAllocationResult.__init__": (("request", "driver", "pool", "one", "share"), {}),
    "DeviceSubRequest.__init__": (("first", "pads"), {}),
    "DeviceTaint.__init__": (("key", "value", "NoExecute"), {}),
    "DeviceToleration.tolerates": (("key", "value", "NoExecute"), {}),
    "Engine.__init__": ((), {"adopt": False}),
    "ExactDeviceRequest.__init__": (("pads", (), "All", 0, True), {}),
    "NodeState.__init__": ((), {"wakeups": 1}),
    "Observed.__init__": ((), {"wish": ""}),
    "PairingWindow.__init__": ((), {"capability": "DisplayOnly"}),
    "Plugin.__init__": ((), {"cdi": None}),
    "Selector.__init__": ((), {"max_cost": 1}),
    "SlicePublisher.__init__": ((), {"recorder": OldRecorder()}),
}

# A path of a class or function, whose members or parameters a warning may name, and a use of it.
Use = tuple[str, Callable[[], object]]


def import_again(module: str) -> object:
    sys.modules.pop(module, None)
    return importlib.import_module(module)


def read_name(module: str, name: str) -> object:
    return getattr(importlib.import_module(module), name)


def read_member(path: str, name: str) -> object:
    owner = resolve(path)
    return getattr(owner if issubclass(owner, enum.Enum) else owner.__new__(owner), name)


def call(path: str, /, *args, **kwargs) -> None:
    result = resolve(path)(*args, **kwargs)
    if inspect.iscoroutine(result):
        result.send(None)


def uses_of_tables(library: str) -> Iterator[Use]:
    aliases = importlib.import_module(f"{library}._deprecated").ALIASES
    for module, names in aliases.names.items():
        if "._" not in module:
            yield from ((module, partial(read_name, module, name)) for name in names)
    for place, members in aliases.members.items():
        path = place.replace(":", ".")
        yield from ((path, partial(read_member, path, name)) for name in members)
    for place, row in aliases.calls.items():
        path = place.replace(":", ".")
        if isinstance(row, dict):
            yield from ((path, partial(call, path, **{keyword: None})) for keyword in row)
        else:
            args, kwargs = OLD_CALLS[place.partition(":")[2]]
            yield path, partial(call, path, None, *args, **kwargs)


def all_uses() -> Iterator[Use]:
    for library in WITH_ALIASES:
        yield from uses_of_tables(library)
        folder = ROOT / "packages" / library / "src" / library / "_deprecated" / "modules"
        for file in sorted(folder.rglob("*.py")):
            module = ".".join((library, *file.relative_to(folder).with_suffix("").parts))
            yield library, partial(import_again, module)
    for owner, names in RENAMED.items():
        path = f"inputid.{owner}"
        yield from ((path, partial(call, path, **{name: None})) for name in names)
        if inspect.isclass(getattr(inputid, owner)):
            yield from ((path, partial(read_member, path, name)) for name in names)


def warning_of(use: Callable[[], object]) -> str:
    with warnings.catch_warnings():
        warnings.simplefilter("error", DeprecationWarning)
        with pytest.raises(DeprecationWarning) as raised:
            use()
    return str(raised.value)


def exists(name: str, scope: str) -> bool:
    """Return whether a program can use the name without a warning.

    A name without a dot is a parameter or a member of `scope`, or is built in.
    """
    if "." not in name:
        owner = resolve(scope)
        if hasattr(builtins, name):
            return True
        if inspect.isfunction(owner):
            return name in inspect.signature(owner).parameters
        name = f"{scope}.{name}"
    with warnings.catch_warnings():
        warnings.simplefilter("error", DeprecationWarning)
        try:
            resolve(name)
        except (LookupError, DeprecationWarning):
            return False
    return True


def objection(warning: str, scope: str) -> str:
    """Return why a user cannot follow the warning, or "" if that is possible."""
    if private := re.search(r"[\w.]*\b_[\w.]*", warning):
        return f"{private[0]} is private"
    advice = warning.partition(" is deprecated; ")[2]
    if advice in NO_REPLACEMENT:
        return ""
    if not advice.startswith("use "):
        return "it gives no advice"
    instead = advice.removeprefix("use ")
    names = [instead] if instead.isidentifier() else NAME.findall(instead)
    return ", ".join(f"{name} is missing" for name in names if not exists(name, scope))


def test_a_user_can_follow_every_warning() -> None:
    found = [(warning_of(use), scope) for scope, use in all_uses()]
    objections = {warning: objection(warning, scope) for warning, scope in found}
    assert {warning: text for warning, text in objections.items() if text} == {}


def test_no_other_code_gives_deprecation_warnings() -> None:
    sources = ROOT.glob("packages/*/src/**/*.py")
    warning = {file.parts[-2:] for file in sources if "DeprecationWarning" in file.read_text()}
    known = {("inputid", "_deprecated.py"), *((name, "_aliases.py") for name in WITH_ALIASES)}
    assert warning == known


@pytest.mark.parametrize(
    ("advice", "scope", "expected"),
    [
        ("use bluezclient.Client.unpair", "bluezclient", ""),
        ("use has_bond", "bluezclient.Device", ""),
        ("use the keyword `cause`. That is all", "bluezclient.Session.__init__", ""),
        ("it has no public replacement, and keeps working", "bluezclient", ""),
        ("use bluezclient._pairing", "bluezclient", "bluezclient._pairing is private"),
        ("use _spawn", "bluezclient.Client", "_spawn is private"),
        ("use bluezclient.Client.gatt", "bluezclient", "bluezclient.Client.gatt is missing"),
        ("use bluezclient.Wire", "bluezclient", "bluezclient.Wire is missing"),
        ("use Client.open", "bluezclient", "Client.open is missing"),
        ("use colour", "bluezclient.Device", "colour is missing"),
        ("use the keyword `wire`", "bluezclient.Session.__init__", "wire is missing"),
        ("use a Lamp", "bluezclient", "Lamp is missing"),
        ("sorry", "bluezclient", "it gives no advice"),
    ],
)
def test_which_advice_a_user_can_follow(advice, scope, expected) -> None:
    assert objection(f"old is deprecated; {advice}", scope) == expected


def test_the_warning_for_an_inherited_method_names_the_public_class() -> None:
    use = partial(call, "bluezclient.Client.until", through_loss=True)
    assert warning_of(use).startswith("the argument through_loss of Client.until is")


def test_a_name_in_an_old_module_gives_no_second_warning_with_the_private_path() -> None:
    with pytest.warns(DeprecationWarning, match="^uinputrelay.discovery is") as caught:
        used_minors = import_again("uinputrelay.discovery").used_minors
    assert callable(used_minors)
    assert len(caught) == 1
