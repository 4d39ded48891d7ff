"""Check that each public name that is not yet released is exported and documented.

Once it is released, a public name has to stay forever.
"""

from __future__ import annotations

import re
from collections.abc import Collection, Iterable, Iterator
from functools import cache
from itertools import accumulate

from .python_names import public_modules

_CODE = re.compile(r"^```.*?^```$|`[^`\n]+`", re.MULTILINE | re.DOTALL)


def exported() -> Iterator[str]:
    """Yield "MODULE:" for each module with an `__all__`, and "MODULE:NAME" for each exported name.

    A name counts as exported in every module that contains it if any `__all__` lists the same
    object under that name.
    """
    modules = list(public_modules())
    listed = {
        (name, id(getattr(module, name)))
        for module in modules
        for name in getattr(module, "__all__", ())
    }
    for module in modules:
        own = getattr(module, "__all__", None)
        if own is not None:
            yield f"{module.__name__}:"
        names = (name for name, value in vars(module).items() if (name, id(value)) in listed)
        yield from (f"{module.__name__}:{name}" for name in {*names, *(own or ())})


def objection(path: str, exports: Collection[str], pages: Iterable[str]) -> str:
    """Return why the new module, name or member `path` may not be public, or "" if it may.

    The entries of `exports` have the form MODULE:NAME. One of `pages` has to show the name as code.
    For a member, the same page has to show its class too.
    """
    parts = path.split(".")
    for depth, module in enumerate(accumulate(parts, "{}.{}".format), 1):
        words = parts[depth:]
        if f"{module}:{''.join(words[:1])}" in exports:
            shown = map(_code_of, pages)
            is_shown = any(all(_has(code, word) for word in words or [path]) for code in shown)
            return "" if is_shown else "no page of the manual shows it"
    return "no `__all__` has it or its class"


@cache
def _code_of(page: str) -> str:
    return " ".join(_CODE.findall(page))


def _has(code: str, word: str) -> bool:
    # Special methods need not be shown. Python calls them, so a page shows `async with` instead.
    return word.startswith("__") or bool(re.search(rf"\b{re.escape(word)}\b", code))
