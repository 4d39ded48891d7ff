"""Write a signature as text, and decide whether another signature accepts the same calls."""

from __future__ import annotations

import ast
from inspect import Parameter, Signature


def as_text(signature: Signature) -> str:
    """Return a signature without types, and with `...` for each default value."""
    bare = [
        parameter.replace(
            annotation=parameter.empty,
            default=parameter.empty if parameter.default is parameter.empty else 0,
        )
        for parameter in signature.parameters.values()
    ]
    return str(Signature(bare)).replace("=0", "=...")


def accepts(new: Signature, text: str) -> bool:
    """Return whether the signature `new` accepts every call that the old signature `text` accepts.

    Each argument also has to reach the same parameter as before. Three calls decide this: one with
    only the required arguments, one with as many positional arguments as possible, and one with as
    many keywords as possible.
    """
    function = ast.parse(f"def old{text}: ...").body[0]
    assert isinstance(function, ast.FunctionDef)
    old = function.args
    nameless, named = (
        [parameter.arg for parameter in part] for part in (old.posonlyargs, old.args)
    )
    keywords = [parameter.arg for parameter in old.kwonlyargs]
    required = [
        name for name, default in zip(keywords, old.kw_defaults, strict=True) if not default
    ]
    positions = nameless + named
    kinds = {parameter.kind for parameter in new.parameters.values()}
    if (old.vararg and Parameter.VAR_POSITIONAL not in kinds) or (
        old.kwarg and Parameter.VAR_KEYWORD not in kinds
    ):
        return False
    calls = [
        (positions[: len(positions) - len(old.defaults)], required),
        (positions, keywords),
        (nameless, named + keywords),
    ]
    return all(_binds(new, args, kwargs, named + keywords) for args, kwargs in calls)


def _binds(new: Signature, args: list[str], kwargs: list[str], named: list[str]) -> bool:
    """Return whether `new` accepts a call and binds each `named` argument to its own parameter.

    The value of each argument is its old name, which shows where the argument arrives.
    """
    try:
        bound = new.bind(*args, **{name: name for name in kwargs})
    except TypeError:
        return False
    return all(name == value for name, value in bound.arguments.items() if value in named)
