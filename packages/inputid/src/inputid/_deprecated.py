"""The members and keywords of earlier releases, with their present names.

This module imports nothing, because functools and inspect would double the time to import inputid.
"""

from __future__ import annotations

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable
    from typing import Any, TypeVar

    T = TypeVar("T", bound=Callable[..., Any])

RENAMED = {
    "Rule": {"says": "summary", "reads": "facts", "device": "example"},
    "Step": {"reached": "applied"},
    "classes_in": {"found": "values"},
}
STEP_KEYS = {"says": "summary", "device": "example", **RENAMED["Step"]}


def with_old_names(owner: T) -> T:
    """Decorate a function with its old keywords, or a class with these and its old members."""
    label = owner.__name__
    if not isinstance(owner, type):
        return _accepting(label, owner)  # type: ignore[no-any-return]
    members = {old: _member(f"{label}.{old}", new) for old, new in RENAMED[label].items()}
    for name, value in {**members, "__init__": _accepting(label, vars(owner)["__init__"])}.items():
        setattr(owner, name, value)
    return owner


def _member(old: str, new: str) -> property:
    def read(instance: object) -> object:
        _warn(old, new)
        return getattr(instance, new)

    def write(instance: object, value: object) -> None:
        _warn(old, new)
        setattr(instance, new, value)

    return property(read, write)


def _accepting(label: str, function: Any) -> Any:
    names = RENAMED[label]

    def call(*args: Any, **kwargs: Any) -> Any:
        for old in kwargs.keys() & names.keys():
            _warn(f"the argument {old} of {label}", names[old])
            kwargs[names[old]] = kwargs.pop(old)
        return function(*args, **kwargs)

    for name in ("__module__", "__name__", "__qualname__", "__doc__", "__annotations__"):
        setattr(call, name, getattr(function, name))
    vars(call).update(__wrapped__=function, _old_arguments=names)
    return call


def _warn(old: str, new: str) -> None:
    import warnings

    warnings.warn(f"{old} is deprecated; use {new}", DeprecationWarning, stacklevel=3)
