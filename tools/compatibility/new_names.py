"""A public name that no release has must be exported and documented, because it stays for ever."""

from __future__ import annotations

import re
from collections.abc import Collection, Iterable, Iterator
from itertools import accumulate

from .python_names import public_modules

_CODE = re.compile(r"^```.*?^```$|`[^`\n]+`", re.MULTILINE | re.DOTALL)


def exported() -> Iterator[str]:
    """Yield each module with an `__all__`, and each path to a value that is in any `__all__`."""
    modules = list(public_modules())
    listed = {(n, id(getattr(m, n))) for m in modules for n in getattr(m, "__all__", ())}
    for module in modules:
        own = getattr(module, "__all__", None)
        if own is not None:
            yield f"{module.__name__}:"
        names = (name for name, value in vars(module).items() if (name, id(value)) in listed)
        yield from (f"{module.__name__}:{name}" for name in {*names, *(own or ())})


def objection(path: str, exports: Collection[str], pages: Iterable[str]) -> str:
    """Return why a new module, name or member may not be public, or nothing.

    `exports` has the form MODULE:NAME. One page has to show the name in code, and a member together
    with its class.
    """
    parts = path.split(".")
    for depth, module in enumerate(accumulate(parts, "{}.{}".format), 1):
        words = parts[depth:]
        if f"{module}:{''.join(words[:1])}" in exports:
            shown = (" ".join(_CODE.findall(page)) for page in pages)
            is_shown = any(all(_has(code, word) for word in words or [path]) for code in shown)
            return "" if is_shown else "no page of the manual shows it"
    return "no `__all__` has it or its class"


def _has(code: str, word: str) -> bool:
    # Python calls these, so a page shows `async with` instead.
    return word.startswith("__") or bool(re.search(rf"\b{re.escape(word)}\b", code))
