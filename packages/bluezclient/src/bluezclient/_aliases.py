"""Make the tables of `_deprecated` work, so that the other modules need not know any old name.

Each library has an identical copy of this file, because none depends on all the others. A module
is changed right after it was executed, and nothing is imported for an old name before a program
uses it. This module imports only `sys`, because functools and inspect would double the time to
import inputid, and the memory of the relay's parent process would grow.

A place is written `module:name`. The tables map:

* modules: an old module to the present one.
* names: a module to its old names, and each to its present place.
* members: the place of a class to its old members, and each to its present name.
* calls: the place of a function to its old keywords, and each to its present name, or to "" if it
  is ignored.

Where another name is not enough, the value is a `Code`.
"""

from __future__ import annotations

import sys

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable, Mapping, Sequence
    from importlib.machinery import ModuleSpec
    from inspect import Signature
    from types import ModuleType
    from typing import Any

    Arguments = tuple[Any, ...]
    Keywords = dict[str, Any]

_COROUTINE = 0x80  # inspect.CO_COROUTINE


class Code:
    """The place of the code for an old name, and what a program should use `instead`.

    For a member, the place is a class that defines it. For a call, it is a function that gets the
    present function and then the old arguments; `when` recognises these.
    """

    def __init__(
        self, place: str, instead: str, when: Callable[[Arguments, Keywords], object] | None = None
    ) -> None:
        self.place, self.instead, self.when = place, instead, when


class Aliases:
    """The old names of one package. After `install` this is the first finder of modules."""

    def __init__(
        self,
        modules: Mapping[str, str],
        names: Mapping[str, Mapping[str, str | Code]],
        members: Mapping[str, Mapping[str, str | Code]],
        calls: Mapping[str, Mapping[str, str] | Code],
    ) -> None:
        self.modules, self.names, self.members, self.calls = modules, names, members, calls
        places = (*names, *members, *calls, *(old.rpartition(".")[0] for old in modules))
        self._changed = {place.partition(":")[0] for place in places}

    def install(self) -> None:
        """Call this before the package imports any of its modules."""
        sys.meta_path.insert(0, self)

    def lookup(self, module: str, name: str) -> Any:
        """Return an old name of a module. Raises AttributeError for any other."""
        if f"{module}.{name}" in self.modules:
            return _load(f"{module}.{name}")
        new = self.names.get(module, {}).get(name)
        if new is None:
            raise AttributeError(f"module {module!r} has no attribute {name!r}")
        _warn(f"{module}.{name}", new)
        return _load(new.place if isinstance(new, Code) else new)

    def find_spec(
        self, name: str, path: Sequence[str] | None, target: ModuleType | None = None
    ) -> ModuleSpec | None:
        """Find an old module, or a present one with old names (importlib.abc.MetaPathFinder)."""
        if name not in self.modules and name not in self._changed:
            return None
        if name in self.modules:
            from importlib.machinery import ModuleSpec

            loader: Any = _Moved(self.modules[name])
            return ModuleSpec(name, loader)
        # pytest has a finder of its own for packages with a plugin.
        others = [
            f for f in sys.meta_path[sys.meta_path.index(self) + 1 :] if hasattr(f, "find_spec")
        ]
        found = (other.find_spec(name, path, target) for other in others)
        spec = next(filter(None, found), None)
        if spec is not None:
            spec.loader = _Changing(spec.loader, self._change)  # type: ignore[assignment]
        return spec

    def _change(self, module: ModuleType) -> None:
        prefix = f"{module.__name__}:"
        if "__getattr__" not in vars(module):  # a module that has one calls `lookup` itself
            vars(module)["__getattr__"] = lambda name: self.lookup(module.__name__, name)
        for place in (place for place in self.members if place.startswith(prefix)):
            owner = getattr(module, place.removeprefix(prefix))
            for old, new in self.members[place].items():
                kind = _WrittenMember if isinstance(new, Code) else _RenamedMember
                setattr(owner, old, kind(f"{owner.__name__}.{old}", new))
        for place in (place for place in self.calls if place.startswith(prefix)):
            path = place.removeprefix(prefix)
            class_name, _, name = path.rpartition(".")
            owner = getattr(module, class_name) if class_name else module
            label = path.removesuffix(".__init__")
            setattr(owner, name, _accepting(label, getattr(owner, name), self.calls[place]))


class _Moved:
    """Loads an old module as the same object as the present one."""

    def __init__(self, new: str) -> None:
        self._new = new

    def create_module(self, _spec: ModuleSpec) -> None:
        return None

    def exec_module(self, module: ModuleType) -> None:
        _warn(module.__name__, self._new)
        sys.modules[module.__name__] = _load(self._new)


class _Changing:
    """Loads a module with its own loader, and then adds its old names."""

    def __init__(self, loader: Any, change: Callable[[ModuleType], None]) -> None:
        self._loader, self._change = loader, change

    def __getattr__(self, name: str) -> Any:
        return getattr(self._loader, name)

    def exec_module(self, module: Any) -> None:
        module.__loader__ = module.__spec__.loader = self._loader
        self._loader.exec_module(module)
        self._change(module)


class _WrittenMember:
    """A member that the class of a `Code` defines. An attribute of the instance hides it."""

    def __init__(self, label: str, new: Any) -> None:
        self._label, self._new = label, new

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
    wrapper._old_signature = lambda: _old_signature(function, old)
    return wrapper


def _renamed(label: str, kwargs: Keywords, old: Mapping[str, str]) -> Keywords:
    """An old keyword wins, because `dataclasses.replace` passes all present fields too."""
    for name in kwargs.keys() & old.keys():
        _warn(f"the argument {name} of {label}", old[name])
        value = kwargs.pop(name)
        if old[name]:
            kwargs[old[name]] = value
    return kwargs


def _old_signature(function: Any, old: Mapping[str, str] | Code) -> Signature:
    """Return the other arguments that a wrapped function accepts, for the test of the promise."""
    from inspect import Parameter, Signature, signature

    if isinstance(old, Code):
        return Signature(list(signature(_load(old.place)).parameters.values())[1:])
    names = {new: name for name, new in old.items()}
    present = signature(function).parameters.values()
    ignored = (
        Parameter(name, Parameter.KEYWORD_ONLY, default=None) for name in old if not old[name]
    )
    return Signature([*(p.replace(name=names.get(p.name, p.name)) for p in present), *ignored])


def _load(place: str) -> Any:
    module, _, name = place.partition(":")
    __import__(module)
    return getattr(sys.modules[module], name) if name else sys.modules[module]


def _warn(old: str, new: str | Code) -> None:
    """Warn at the line of the program. `warnings` itself skips the frames of importlib."""
    import warnings

    instead = new.instead if isinstance(new, Code) else new.replace(":", ".")
    frame, level = sys._getframe(), 1
    while frame.f_back and (frame.f_globals is globals() or frame.f_code.co_name == "__getattr__"):
        frame, level = frame.f_back, level + 1
    advice = f"use {instead}" if instead else "it has no effect"
    warnings.warn(f"{old} is deprecated; {advice}", DeprecationWarning, stacklevel=level)
