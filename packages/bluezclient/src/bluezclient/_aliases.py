"""Make the tables of `_deprecated` work.

This module imports only `sys`, so that old names cost a program no time until it uses one.

A place is written `module:name`. The tables map:

* names: a module to its old names, and each to its present place. The module's `__getattr__` is
  `old_names(__name__)`.
* members: the place of a class to its old members, and each to its present name.
* calls: the place of a function to its old keywords, and each to its present name.

A class or function of the last two tables has the decorator `with_old_names`. Where another name is
not enough, the value is a `Code`. An old module is a file in `_deprecated/modules`.
"""

from __future__ import annotations

import sys

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable, Mapping
    from typing import Any, TypeVar

    T = TypeVar("T", bound=Callable[..., Any])
    Arguments = tuple[Any, ...]
    Keywords = dict[str, Any]

_COROUTINE = 0x80  # inspect.CO_COROUTINE
_NO_REPLACEMENT = "it has no public replacement, and keeps working"
_THE_REST = "Anything else in this module has no public replacement, and keeps working"


class Code:
    """The place of the code for an old name, and what a program should use `instead`.

    For a member, the place is a class that defines it. For a call, it is a function that gets the
    present function and then the old arguments; `when` recognises these. `instead` names only
    what is public, and is "" if there is no public replacement.
    """

    def __init__(
        self, place: str, instead: str, when: Callable[[Arguments, Keywords], object] | None = None
    ) -> None:
        self.place = place
        self.instead = instead
        self.when = when


class Aliases:
    """The old names of one package."""

    def __init__(
        self,
        names: Mapping[str, Mapping[str, str | Code]],
        members: Mapping[str, Mapping[str, str | Code]],
        calls: Mapping[str, Mapping[str, str] | Code],
    ) -> None:
        self.names = names
        self.members = members
        self.calls = calls

    def old_names(self, module: str) -> Callable[[str], Any]:
        """Return a module's `__getattr__`, which raises AttributeError unless a name is old."""

        def lookup(name: str) -> Any:
            from os.path import exists

            if new := self.names.get(module, {}).get(name):
                _warn(f"{module}.{name}", new)
                return _load(new.place if isinstance(new, Code) else new)
            if exists(f"{old_modules(module)}/{name}.py"):  # noqa: PTH110 - pathlib is slow to load
                return _load(f"{module}.{name}")
            raise AttributeError(f"module {module!r} has no attribute {name!r}")

        return lookup

    def with_old_names(self, owner: T) -> T:
        """Decorate a class or function with the members and keywords that the tables list."""
        name = owner.__name__
        place = f"{owner.__module__}:{name}"
        for old, new in self.members.get(place, {}).items():
            kind = _WrittenMember if isinstance(new, Code) else _RenamedMember
            setattr(owner, old, kind(f"{name}.{old}", new))
        for path, row in self.calls.items():
            if path == place:
                owner = _accepting(name, owner, row)
            elif path.startswith(f"{place}."):
                method = path.rpartition(".")[2]
                label = f"{name}.{method}".removesuffix(".__init__")
                setattr(owner, method, _accepting(label, getattr(owner, method), row))
        return owner


def old_modules(package: str) -> str:
    """Return the folder with the old modules of a package, for its `__path__`."""
    library, *folders = package.split(".")
    return "/".join([sys.modules[library].__path__[0], "_deprecated", "modules", *folders])


def moved(old: str, new: str, instead: str = "") -> None:
    """Make the module that is being imported the same object as the private module `new`.

    `instead` names what is public and does the work of the old module, or a part of that work.
    """
    _warn(old, Code(new, instead and f"{instead}. {_THE_REST}"))
    sys.modules[old] = _load(new)


class _WrittenMember:
    """A member that the class of a `Code` defines. An attribute of the instance hides it."""

    def __init__(self, label: str, new: Any) -> None:
        self._label = label
        self._new = new

    def __get__(self, instance: object, owner: type) -> Any:
        _warn(self._label, self._new)
        member = vars(_load(self._new.place))[self._label.partition(".")[2]]
        return member.__get__(instance, owner)


class _RenamedMember(_WrittenMember):
    """A member that has another name now."""

    def __get__(self, instance: object, owner: type) -> Any:
        if instance is None and not hasattr(owner, self._new):
            return self  # only instances have it
        _warn(self._label, self._new)
        return getattr(owner if instance is None else instance, self._new)

    def __set__(self, instance: object, value: object) -> None:
        _warn(self._label, self._new)
        setattr(instance, self._new, value)


def _accepting(label: str, function: Any, old: Mapping[str, str] | Code) -> Any:
    """Wrap a function so that it also accepts its old arguments."""

    def call(*args: Any, **kwargs: Any) -> Any:
        if not isinstance(old, Code):
            return function(*args, **(kwargs and _renamed(label, kwargs, old)))
        if old.when is not None and old.when(args, kwargs):
            _warn(f"this call of {label}", old)
            return _load(old.place)(function, *args, **kwargs)
        return function(*args, **kwargs)

    async def call_async(*args: Any, **kwargs: Any) -> Any:
        return await call(*args, **kwargs)

    wrapper: Any = call_async if function.__code__.co_flags & _COROUTINE else call
    for name in ("__module__", "__name__", "__qualname__", "__doc__", "__annotations__"):
        setattr(wrapper, name, getattr(function, name))
    wrapper.__wrapped__ = function
    wrapper._old_arguments = old  # for the test of the promise
    return wrapper


def _renamed(label: str, kwargs: Keywords, old: Mapping[str, str]) -> Keywords:
    """An old keyword wins, because `dataclasses.replace` passes all present fields too."""
    for name in kwargs.keys() & old.keys():
        _warn(f"the argument {name} of {label}", old[name])
        kwargs[old[name]] = kwargs.pop(name)
    return kwargs


def _load(place: str) -> Any:
    module, _, name = place.partition(":")
    __import__(module)
    return getattr(sys.modules[module], name) if name else sys.modules[module]


def _warn(old: str, new: str | Code) -> None:
    """Warn at the line of the program. `warnings` does not count the frames of importlib."""
    import warnings

    frame = sys._getframe()
    level = 1
    while frame.f_back:
        module = frame.f_globals.get("__name__", "")
        if module in (__name__, old) or frame.f_code.co_name == "__getattr__":
            level += 1
        elif "importlib._bootstrap" not in frame.f_code.co_filename:
            break
        frame = frame.f_back
    warnings.warn(f"{old} is deprecated; {_advice(new)}", DeprecationWarning, stacklevel=level)


def _advice(new: str | Code) -> str:
    if isinstance(new, Code):
        return f"use {new.instead}" if new.instead else _NO_REPLACEMENT
    return f"use {new.replace(':', '.')}"
