"""List the public Python names of the libraries, and look up a listed name in today's code.

Both import the code. A static reader such as griffe cannot follow deprecated names, which exist
only at run time.
"""

from __future__ import annotations

import ast
import enum
import importlib
import inspect
import pkgutil
from collections.abc import Iterable, Iterator
from contextlib import suppress
from functools import cache
from types import ModuleType
from typing import Any

from .listing import Item
from .signatures import accepts, as_text

LIBRARIES = ("inputid", "bluezclient", "uinputrelay", "draplugin")
# A library for ctypes, which pkgutil takes for a module because of its suffix.
_C_LIBRARY = "uinputrelay._forwarding.forward"
# The special methods that count as public, because Python calls them for a program, as in `async
# with`.
_PROTOCOLS = frozenset(
    f"__{name}__"
    for name in "aenter aexit aiter call contains enter exit getitem iter len lt str".split()  # noqa: SIM905
)


def public_modules() -> Iterator[ModuleType]:
    """Import and yield each public module of the libraries: no part of its name begins with `_`."""
    for library in LIBRARIES:
        package = importlib.import_module(library)
        yield package
        for found in pkgutil.walk_packages(package.__path__, f"{library}."):
            is_old = "_deprecated" in getattr(found.module_finder, "path", "")
            if "._" not in found.name and found.name != _C_LIBRARY and not is_old:
                yield importlib.import_module(found.name)


def all_names() -> Iterator[Item]:
    """Yield each name that a public module defines or lists in its `__all__`."""
    for module in public_modules():
        yield from _module(module, {*_exported(module), *_defined(module)})


def resolve(path: str) -> Any:
    """Return the object that a dotted name refers to. Raises LookupError if there is none.

    The result is None for an attribute that exists only on instances of a class.
    """
    parent, _, name = path.rpartition(".")
    if parent:
        # Try the parent as a module first, because an attribute can hide a module of the same name,
        # as with bluezclient.storage.restore.
        owner = _import(parent) or resolve(parent)
        if hasattr(owner, name):
            return getattr(owner, name)
        if inspect.isclass(owner) and name in _members(owner):
            return None
    module = _import(path)
    if module is None:
        raise LookupError(path)
    return module


@cache
def _import(path: str) -> ModuleType | None:
    try:
        return importlib.import_module(path)
    except ModuleNotFoundError:
        return None


def _exported(module: ModuleType) -> list[str]:
    return [name for name in getattr(module, "__all__", ()) if not name.startswith("_")]


def _defined(module: ModuleType) -> list[str]:
    """Return the public names that the module defines itself, without the imported names."""
    names = []
    for statement in ast.parse(inspect.getsource(module)).body:
        if isinstance(statement, ast.FunctionDef | ast.AsyncFunctionDef | ast.ClassDef):
            names.append(statement.name)
        elif isinstance(statement, ast.Assign | ast.AnnAssign):
            names += [node.id for node in _stored(statement) if isinstance(node, ast.Name)]
    return [name for name in names if not name.startswith("_") and name in vars(module)]


def _stored(tree: ast.AST) -> Iterator[ast.AST]:
    return (node for node in ast.walk(tree) if isinstance(getattr(node, "ctx", None), ast.Store))


def _module(module: ModuleType, names: Iterable[str]) -> Iterator[Item]:
    yield Item("module", module.__name__)
    for name in names:
        yield from _value(f"{module.__name__}.{name}", getattr(module, name))


def _value(path: str, value: object) -> Iterator[Item]:
    is_own = (getattr(value, "__module__", "") or "").partition(".")[0] in LIBRARIES
    if not is_own or not inspect.isclass(value):
        yield describe(path, value) if is_own else Item("name", path)
        return
    has_constructor = not issubclass(value, enum.Enum) and not getattr(value, "_is_protocol", False)
    yield describe(path, value) if has_constructor else Item("name", path)
    for name in _members(value):
        yield describe(f"{path}.{name}", getattr(value, name, None))
    if issubclass(value, BaseException):
        bases = (base.__name__ for base in value.__mro__[1:] if not base.__name__.startswith("_"))
        caught = [name for name in bases if name not in ("Exception", "BaseException", "object")]
        yield from (Item("subclass", path, name) for name in caught)


def describe(path: str, value: object) -> Item:
    """Return the api.txt item for the object at `path`, with its parameters if it is callable."""
    if isinstance(value, enum.Enum):
        return Item("value", path, repr(value.value))
    if callable(value) and hasattr(value, "__qualname__"):
        # ValueError means that a class inherits its constructor from a built-in class.
        with suppress(ValueError):
            kind = "async" if inspect.iscoroutinefunction(value) else "call"
            return Item(kind, path, as_text(inspect.signature(value)))
    return Item("name", path)


def _members(owner: type) -> frozenset[str]:
    """Return the public attributes of a class and its instances that the libraries define."""
    names: set[str] = set()
    for base in owner.__mro__:
        if base.__module__.partition(".")[0] in LIBRARIES:
            names |= {*vars(base), *inspect.get_annotations(base)}
            names |= _assigned_to_self(base.__module__, base.__name__)
    return frozenset(name for name in names if not name.startswith("_") or name in _PROTOCOLS)


@cache
def _assigned_to_self(module: str, name: str) -> set[str]:
    trees = _classes(module).get(name, ())
    return {
        node.attr
        for tree in trees
        for node in _stored(tree)
        if isinstance(node, ast.Attribute) and getattr(node.value, "id", "") == "self"
    }


@cache
def _classes(module: str) -> dict[str, list[ast.ClassDef]]:
    classes: dict[str, list[ast.ClassDef]] = {}
    for node in ast.walk(ast.parse(inspect.getsource(importlib.import_module(module)))):
        if isinstance(node, ast.ClassDef):
            classes.setdefault(node.name, []).append(node)
    return classes


def problem(item: Item) -> str:
    """Return why a program that uses a recorded name fails with today's code, or "" if it works."""
    try:
        value = importlib.import_module(item.name) if item.kind == "module" else resolve(item.name)
    except (LookupError, ModuleNotFoundError):
        return "it is gone"
    today = describe(item.name, value)
    if item.kind == "subclass":
        caught = {base.__name__ for base in value.__mro__}
        return "" if item.detail in caught else f"it is no {item.detail}"
    if item.kind in ("module", "name") or today == item:
        return ""
    if item.kind == "value" or today.kind != item.kind:
        return f"it is now: {today.kind} {today.detail}"
    return (
        ""
        if any(accepts(form, item.detail) for form in _forms(value))
        else f"it takes {today.detail}"
    )


def _forms(value: Any) -> Iterator[inspect.Signature]:
    """Yield the signature of a function or class, and its deprecated signature if it keeps one."""
    yield inspect.signature(value)
    function = value.__init__ if inspect.isclass(value) else value
    if hasattr(function, "_old_arguments"):
        yield inspect.Signature(old_parameters(function)[inspect.isclass(value) :])


def old_parameters(function: Any) -> list[inspect.Parameter]:
    """Return the deprecated parameter list of a function, from its entry in `_deprecated`."""
    row = function._old_arguments
    if not isinstance(row, dict):
        return list(inspect.signature(pkgutil.resolve_name(row.place)).parameters.values())[1:]
    names = {new: old for old, new in row.items()}
    present = inspect.signature(function).parameters.values()
    keyword = inspect.Parameter.KEYWORD_ONLY
    ignored = (inspect.Parameter(old, keyword, default=None) for old in row if not row[old])
    return [
        *(
            parameter.replace(name=names.get(parameter.name, parameter.name))
            for parameter in present
        ),
        *ignored,
    ]
