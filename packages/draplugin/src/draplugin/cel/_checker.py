"""Check the types of an expression.

The results are in the nodes: their types and, for calls, the overloads that can apply.
Rules: cel-go checker/checker.go at v0.29.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping

from . import _ast as ast
from . import _types as types
from ._ast import Node, qualified_name, walk
from ._functions.library import Overload
from ._types import BOOL, DYN, ERROR, INT, NAMED, STRING, Type
from ._values import type_name

Functions = Mapping[str, tuple[Overload, ...]]
# The offset of an error in the expression, and its message.
Problem = tuple[int, str]
_LOGIC = frozenset({"_&&_", "_||_"})


def check(
    root: Node, functions: Functions, device: Mapping[str, Type], steps: int
) -> list[Problem]:
    """Set the type of every node in the tree, and return the type errors.

    `device` maps each field of the variable `device` to its type. `steps` limits the work.
    """
    checker = _Checker(functions, device, steps)
    try:
        checker.check(root)
        for node in walk(root):
            # Type parameters that no value has determined become dyn.
            node.type = types.substitute(checker.bound, node.type, free_to_dyn=True)
    except types.TooComplexError:
        return [(-1, "too complex: its types are too large for draplugin to check")]
    return checker.problems


class _Checker:
    def __init__(self, functions: Functions, device: Mapping[str, Type], steps: int) -> None:
        self.problems: list[Problem] = []
        self.bound = types.Bindings(iter(range(steps)))
        self._functions = functions
        self._device = device
        # The types of the variables that macros define.
        self._local: Mapping[str, Type] = {}
        self._free = 0

    def check(self, node: Node) -> None:
        match node:
            case ast.Literal():
                node.type = NAMED[type_name(node.value)]
            case ast.Ident():
                node.type = self._ident(node)
            case ast.Select():
                self._select(node)
            case ast.Call():
                self._call(node)
            case ast.Aggregate():
                self._aggregate(node)
            case ast.Comprehension():
                self._comprehension(node)

    def _add_problem(self, node: Node, message: str) -> Type:
        self.problems.append((node.offset, message))
        return ERROR

    def _substitute(self, t: Type) -> Type:
        return types.substitute(self.bound, t)

    def _fits(self, expected: Type, actual: Type) -> bool:
        return self._all_fit([expected], [actual])

    def _all_fit(self, expected: list[Type], actual: list[Type]) -> bool:
        bound = types.assignable(self.bound, expected, actual)
        if bound is not None:
            self.bound = bound
        return bound is not None

    def _new_parameter(self) -> Type:
        self._free += 1
        return types.param(f"_{self._free}")

    def _ident(self, node: ast.Ident) -> Type:
        local = self._local.get(node.name)
        if local is not None:
            return local
        declared = self._global(node, node.name)
        return declared or self._add_problem(node, f"undeclared reference to {node.name!r}")

    def _global(self, node: Node, name: str) -> Type | None:
        name = name.removeprefix(".")
        if name in NAMED:
            node.constant = NAMED[name]
            return types.type_of(NAMED[name])
        return types.DEVICE if name == "device" else None

    def _select(self, node: ast.Select) -> None:
        name = qualified_name(node)
        if name is not None and name.partition(".")[0] not in self._local:
            declared = self._global(node, name)
            if declared is not None:
                node.type = declared
                return
        result = self._field(node, node.operand, node.field, optional=False)
        node.type = BOOL if node.test else self._substitute(result)

    def _field(self, node: Node, operand: Node, field: str, optional: bool) -> Type:
        self.check(operand)
        target, was_optional = types.unwrap_optional(self._substitute(operand.type))
        result = DYN
        if target.kind == "map":
            result = target.params[1]
        elif target.kind == "struct":
            declared = self._device.get(field) if target == types.DEVICE else None
            result = declared or self._add_problem(node, f"undefined field '{field}'")
        elif target.kind == "param":
            self._fits(DYN, target)
        elif not target.is_dyn and target.kind != "error":
            self._add_problem(node, f"type '{target}' does not support field selection")
        return types.optional_of(result) if optional or was_optional else result

    def _call(self, node: ast.Call) -> None:
        if node.function == "_?._":
            field = node.args[1]
            assert isinstance(field, ast.Literal)
            field_type = self._field(node, node.args[0], str(field.value), optional=True)
            field.type = STRING
            node.type = self._substitute(field_type)
            return
        for argument in node.args:
            self.check(argument)
        qualified = f"{qualified_name(node.target)}.{node.function}"
        if qualified in self._functions:
            # `a.b(c)` calls the function `a.b` and not the method `b` of `a`.
            node.function = qualified
            node.target = None
        elif node.target is not None:
            self.check(node.target)
        variants = self._functions.get(node.function.removeprefix("."))
        if variants is None:
            node.type = self._add_problem(node, f"undeclared reference to {node.function!r}")
            return
        node.function = node.function.removeprefix(".")
        node.type = self._resolve(node, variants)

    def _resolve(self, node: ast.Call, variants: Iterable[Overload]) -> Type:
        if node.function in _LOGIC:
            return self._logic(node)
        actual = [operand.type for operand in node.operands]
        result: Type | None = None
        for variant in variants:
            if variant.is_method != (node.target is not None):
                continue
            variant_result = self._try(variant, actual)
            if variant_result is None:
                continue
            node.overloads += (variant,)
            if result is None:
                result = variant_result
            elif not result.is_dyn and variant_result != result:
                result = DYN
        return self._unmatched(node, actual) if result is None else result

    def _logic(self, node: ast.Call) -> Type:
        are_bool = [self._expect(argument, BOOL) for argument in node.args]
        return BOOL if all(are_bool) else ERROR

    def _try(self, variant: Overload, actual: list[Type]) -> Type | None:
        self._free += 1
        expected = [types.with_new_names(parameter, self._free) for parameter in variant.params]
        if not self._all_fit(actual, expected):
            return None
        return self._substitute(types.with_new_names(variant.result, self._free))

    def _unmatched(self, node: ast.Call, actual: list[Type]) -> Type:
        type_names = [
            str(types.substitute(self.bound, operand_type, free_to_dyn=True))
            for operand_type in actual
        ]
        method = node.target is not None
        signature = (
            f"{type_names[0]}.({', '.join(type_names[1:])})"
            if method
            else f"({', '.join(type_names)})"
        )
        return self._add_problem(
            node, f"found no matching overload for '{node.function}' applied to '{signature}'"
        )

    def _add_mismatch(self, node: Node, expected: Type) -> None:
        actual = types.substitute(self.bound, node.type, free_to_dyn=True)
        self._add_problem(node, f"expected type '{expected}' but found '{actual}'")

    def _join(self, before: Type | None, now: Type) -> Type:
        if before is None:
            return now
        # draplugin.cel._validators refuses mixed types later, except in arguments of format().
        return types.most_general(before, now) if self._fits(before, now) else DYN

    def _aggregate(self, node: ast.Aggregate) -> None:
        key: Type | None = None
        value: Type | None = None
        for entry in node.entries:
            if entry.key is not None:
                self.check(entry.key)
                key = self._join(key, entry.key.type)
            self.check(entry.value)
            value_type = entry.value.type
            if entry.optional:
                value_type, is_optional = types.unwrap_optional(value_type)
                if not is_optional and not value_type.is_dyn:
                    self._add_mismatch(entry.value, types.optional_of(value_type))
            value = self._join(value, value_type)
        value = value or self._new_parameter()
        key = key or self._new_parameter()
        node.type = types.map_of(key, value) if node.is_map else types.list_of(value)
        # This counts the size of the new type, before anything compares it with another type.
        self._substitute(node.type)

    def _comprehension(self, node: ast.Comprehension) -> None:
        self.check(node.over)
        self.check(node.initial)
        over = self._substitute(node.over.type)
        outer = self._local
        in_result = {**outer, node.accumulator: node.initial.type}
        key, value = self._item_types(node, over)
        only = {node.var: value if over.kind == "list" else key}
        self._local = {**in_result, **({node.var: key, node.var2: value} if node.var2 else only)}
        self.check(node.condition)
        self._expect(node.condition, BOOL)
        self.check(node.step)
        self._expect(node.step, node.initial.type)
        self._local = in_result
        self.check(node.result)
        self._local = outer
        node.type = self._substitute(node.result.type)

    def _expect(self, node: Node, expected: Type) -> bool:
        fits = self._fits(expected, node.type)
        if not fits:
            self._add_mismatch(node, expected)
        return fits

    def _item_types(self, node: ast.Comprehension, over: Type) -> tuple[Type, Type]:
        """Return the types of the key (or index) and the value in a loop over the type `over`."""
        if over.kind == "list":
            return INT, over.params[0]
        if over.kind == "map":
            return over.params[0], over.params[1]
        # A macro can loop over `dyn` but not over `any`, the type of attributes without lists.
        if over.kind in ("dyn", "error", "param"):
            self._fits(DYN, over)
            return DYN, DYN
        self._add_problem(
            node.over,
            f"expression of type '{over}' cannot be range of a comprehension"
            " (must be list, map, or dynamic)",
        )
        return ERROR, ERROR
