"""Read and write YAML with PyYAML, with kubectl's rules for the type of a value without quotes.

PyYAML alone would read the address `11:22:33:44:55:00` as a number in base 60, `2020-01-01` as a
date, and `y` and `1e3` as strings. For kubectl, these are two strings, a boolean and a number
(go.yaml.in/yaml/v2, resolve.go).
"""

from __future__ import annotations

import gc
import re
from dataclasses import dataclass, field
from itertools import chain
from typing import Any

import yaml

#: The maximum nesting depth of objects and lists. The deepest field of a pod is at level 12.
MAX_DEPTH = 100
TOO_DEEP = f"it is nested more than {MAX_DEPTH} levels deep"
#: The maximum number of values to which the aliases of one document may expand.
MAX_ALIASED = 100_000
# The size of a file does not limit the memory enough, because "{}" takes 64 bytes in Python.
MAX_VALUES = 3_000_000
TOO_MANY = f"it has more than {MAX_VALUES:,} keys and values"
_TAG = "tag:yaml.org,2002:"
# The name of each group is a YAML type. A value without quotes that matches no group is a string.
# The number of digits is limited, because Go reads a number that is too large as a string.
_TYPED = re.compile(
    r"""(?P<null>|~|null|Null|NULL)
    |(?P<bool>[yYnN]|yes|Yes|YES|no|No|NO|true|True|TRUE|false|False|FALSE|on|On|ON|off|Off|OFF)
    |(?P<merge><<)
    |(?P<int>[-+]?(?:0x[0-9a-fA-F]{1,16}|0b[01]{1,64}|0o?[0-7]{1,22}|0|[1-9][0-9_]{0,24}))
    |(?P<float>[-+]?(?:\.[0-9]+|[0-9][0-9_]{0,99}(?:\.[0-9_]*)?)(?:[eE][-+]?1?[0-9]{1,2})?
        |[-+]?\.(?:inf|Inf|INF)|\.(?:nan|NaN|NAN))""",
    re.VERBOSE,
)
# Go knows a few more spellings of numbers, such as 0X1F, and a string like that needs quotes too.
_NUMBER_LIKE = re.compile(r"[-+.0-9][0-9_]*(?:[xob][0-9a-f_]+|\.?[0-9_]*(?:e[-+]?[0-9_]+)?)", re.I)


class YamlError(ValueError):
    """The text cannot be read. `line` counts from 0."""

    def __init__(self, message: str, line: int) -> None:
        super().__init__(message)
        self.line = line


@dataclass(slots=True)
class Parsed:
    """A parsed document with its line numbers.

    `line` is the first line of the document, and `item_lines` the first line of each entry of its
    `items`. `duplicates` lists each repeated key with its line.
    """

    value: Any = None
    line: int = 0
    item_lines: list[int] = field(default_factory=list)
    duplicates: list[tuple[str, int]] = field(default_factory=list)


def dump(value: Any, *, inline: bool = False) -> str:
    """Return YAML from which kubectl reads this value."""
    text: str = yaml.dump(
        value, Dumper=_Dumper, sort_keys=False, width=2**30, default_flow_style=inline
    )
    return text.rstrip()


class _Dumper(yaml.SafeDumper):
    """A YAML dumper that quotes every string that kubectl would read as another type."""

    def represent_data(self, data: Any) -> Any:
        if isinstance(data, str) and (
            _TYPED.fullmatch(data) or _NUMBER_LIKE.fullmatch(data) or "\n" in data
        ):
            return self.represent_scalar(f"{_TAG}str", data, '"')
        return super().represent_data(data)


def load(text: str) -> Parsed:
    """Parse a text with at most one document; raises YamlError."""
    text = text.removeprefix("\ufeff")
    # The garbage collector would scan the growing tree of nodes again and again. For a file of
    # 2 MB, that takes longer than the parsing.
    was_collecting = gc.isenabled()
    gc.disable()
    try:
        loader = _Loader(text)
        root = loader.get_single_node()
        if root is None:
            return Parsed()
        # Building the values changes the nodes that have a merge key, so they are examined first.
        parsed = Parsed(None, root.start_mark.line, _item_lines(root), _duplicates(root))
        parsed.value = loader.construct_document(root)
    except yaml.reader.ReaderError as error:
        line = text.encode().count(b"\n", 0, error.position)
        raise YamlError("there is a control character", line) from None
    except yaml.MarkedYAMLError as error:
        line = error.problem_mark.line if error.problem_mark else 0
        # At the end of the text, the mark is behind the last line.
        line = min(line, text.rstrip().count("\n"))
        problem = ", ".join(filter(None, (error.context, error.problem)))
        if "cannot start any token" in problem and error.problem_mark:
            # libyaml does not name the character, which is often an invisible tab.
            problem += f": {text[error.problem_mark.index :][:1]!r}"
        # libyaml reads ahead, and so it can reach its own, higher limit before the loader's.
        raise YamlError(TOO_DEEP if "nesting depth" in problem else problem, line) from None
    finally:
        if was_collecting:
            gc.enable()
    return parsed


class _Loader(getattr(yaml, "CSafeLoader", yaml.SafeLoader)):  # type: ignore[misc]
    """A loader with kubectl's types that stops at MAX_DEPTH and at MAX_VALUES."""

    bool_values = yaml.SafeLoader.bool_values | {"y": True, "n": False}
    _depth = 0
    _count = 0

    def resolve(self, kind: type[yaml.Node], value: Any, implicit: Any) -> Any:
        """Return the tag of a node that has none in the text."""
        if kind is not yaml.ScalarNode:
            return super().resolve(kind, value, implicit)
        is_plain, _ = implicit
        match = _TYPED.fullmatch(value) if is_plain else None
        return f"{_TAG}{match.lastgroup if match else 'str'}"

    def descend_resolver(self, parent: yaml.Node, _: object) -> None:
        """Check the limits. PyYAML calls this before each node, and `ascend_resolver` after it."""
        if self._depth > MAX_DEPTH:
            raise YamlError(TOO_DEEP, parent.start_mark.line)
        if self._count == MAX_VALUES:
            raise YamlError(TOO_MANY, parent.start_mark.line)
        self._depth += 1
        self._count += 1

    def ascend_resolver(self) -> None:
        self._depth -= 1

    def construct_object(self, node: yaml.Node, deep: bool = False) -> Any:
        """Build a value. PyYAML raises Python's own errors for a value such as `!!int a`."""
        try:
            return super().construct_object(node, deep)
        except (ValueError, LookupError, AttributeError):
            kind = node.tag.removeprefix(_TAG)
            raise YamlError(f"a value is not of the type !!{kind}", node.start_mark.line) from None


# `<<` merges only as a key.
_Loader.add_constructor(f"{_TAG}merge", _Loader.construct_yaml_str)


def _item_lines(root: yaml.Node) -> list[int]:
    """Return the first line of each entry of a document's `items`."""
    members = root.value if isinstance(root, yaml.MappingNode) else []
    for key, value in reversed(members):
        if key.value == "items" and isinstance(value, yaml.SequenceNode):
            return [item.start_mark.line for item in value.value]
    return []


def _duplicates(root: yaml.Node) -> list[tuple[str, int]]:
    """Return each key that an object repeats, with its line."""
    found = []
    for node in _nodes(root):
        if isinstance(node, yaml.MappingNode):
            written = set()
            for key, _ in node.value:
                if isinstance(key, yaml.ScalarNode) and key.tag != f"{_TAG}merge":
                    if key.value in written:
                        found.append((key.value, key.start_mark.line))
                    written.add(key.value)
    return sorted(found, key=lambda duplicate: duplicate[::-1])


def _nodes(root: yaml.Node) -> set[yaml.Node]:
    """Return the nodes of a document. Raises YamlError if its aliases exceed MAX_ALIASED.

    An alias is the same node as its anchor, so a node that is reached again is a value that an
    alias adds. A long string counts once more for every 100 characters, because it is copied.
    """
    seen = {root}
    aliased = 0
    pending = [root]
    while pending:
        node = pending.pop()
        if isinstance(node, yaml.ScalarNode):
            continue
        is_mapping = isinstance(node, yaml.MappingNode)
        for child in chain.from_iterable(node.value) if is_mapping else node.value:
            if child in seen:
                aliased += 1 + (len(child.value) // 100 if isinstance(child.value, str) else 0)
            if aliased > MAX_ALIASED:
                message = f"the aliases stand for more than {MAX_ALIASED} values"
                raise YamlError(message, node.start_mark.line)
            seen.add(child)
            pending.append(child)
    return seen
