"""Parse an expression by precedence climbing, with the grammar of cel-go.

Two details of that grammar affect which expressions are valid: in `a ? b : c`, a conditional `b`
needs parentheses, and a minus sign before a number is part of the number.

cel-go has two limits of 250 levels (parser/parser.go at v0.29). The first counts how often a rule
of the grammar is inside itself. The second counts the height of the tree, but only conditionals,
comparisons, arithmetic, selections, indexes and method calls. So `1 + 1 + ...` can have 250
operators, whereas `a || b || ...` can have any number.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager

from ._ast import Aggregate, Call, Entry, Ident, Literal, Node, Select
from ._errors import CompileError, Issue, ParseError
from ._lexer import Source, Token, tokenize
from ._literals import parse_bytes, parse_double, parse_int, parse_string, parse_uint
from ._macros import Factory, Macros
from ._values import Value

#: Binary operators from lowest to highest precedence.
_LEVELS: tuple[dict[str, str], ...] = (
    {"||": "_||_"},
    {"&&": "_&&_"},
    {**{sign: f"_{sign}_" for sign in ("<", "<=", ">=", ">", "==", "!=")}, "in": "@in"},
    {"+": "_+_", "-": "_-_"},
    {"*": "_*_", "/": "_/_", "%": "_%_"},
)
# The levels of the logical operators, and the grammar's rule for each other level.
_LOGICAL_LEVELS = (0, 1)
_RULES = {2: "relation", 3: "calc", 4: "calc"}
_SIGNS = {"!": "!_", "-": "-_"}
_CLOSING = {"[": "]", "{": "}"}
_RESERVED = frozenset(
    {
        *("as", "break", "const", "continue", "else", "for", "function", "if", "import", "let"),
        *("loop", "package", "namespace", "return", "var", "void", "while"),
    }
)
_MAX_DEPTH = 250
MAX_CODE_POINTS = 100_000


def parse(source: Source, macros: Macros) -> Node:
    """Parse an expression and expand its macros; raises `CompileError`."""
    if len(source.text) > MAX_CODE_POINTS:
        raise CompileError([source.issue(-1, f"longer than {MAX_CODE_POINTS} code points")])
    parser = _Parser(tokenize(source), macros)
    try:
        return parser.parse()
    except ParseError as error:
        if not source.text:
            raise CompileError([Issue(1, 0, "the expression is empty")]) from None
        raise CompileError([source.issue(error.offset, str(error))]) from None


class _Parser:
    def __init__(self, stream: list[Token], macros: Macros) -> None:
        self._stream = stream
        self._next = 0
        self._macros = macros
        self._open_rules = Counter[str]()
        # The greatest height among the operands that the current chain of operators has so far.
        self._height = 0

    def parse(self) -> Node:
        node = self._expression()
        if self._token.kind != "end":
            raise self._unexpected("the end of the expression")
        return node

    @property
    def _token(self) -> Token:
        return self._stream[self._next]

    def _take(self) -> Token:
        token = self._token
        self._next += 1
        return token

    def _accept(self, kind: str) -> Token | None:
        return self._take() if self._token.kind == kind else None

    def _expect(self, kind: str, meant: str = "") -> Token:
        if self._token.kind != kind:
            raise self._unexpected(meant or repr(kind))
        return self._take()

    def _unexpected(self, expected: str) -> ParseError:
        token = self._token
        actual = repr(token.text) if token.text else "the end"
        return ParseError(token.offset, f"expected {expected}, found {actual}")

    @contextmanager
    def _inside(self, *rules: str) -> Iterator[None]:
        """Count these rules of the grammar as open during the `with` block."""
        for rule in rules:
            self._open_rules[rule] += 1
            _check_depth(self._open_rules[rule])
        yield
        for rule in rules:
            self._open_rules[rule] -= 1

    def _begin_chain(self) -> int:
        """Start to measure a chain of operators; return the argument for `_end_chain`."""
        outer = self._height
        self._height = 0
        return outer

    def _add_link(self) -> None:
        self._height += 1
        _check_depth(self._height)

    def _end_chain(self, outer: int) -> None:
        self._height = max(self._height, outer)

    def _expression(self) -> Node:
        outer = self._begin_chain()
        with self._inside("expr"):
            with self._inside("relation", "calc"):
                node = self._binary(0)
            if question_mark := self._accept("?"):
                with self._inside("relation", "calc"):
                    if_true = self._binary(0)
                self._expect(":")
                operands = [node, if_true, self._expression()]
                node = Call("_?_:_", operands, offset=question_mark.offset)
                self._add_link()
        self._end_chain(outer)
        return node

    def _binary(self, level: int) -> Node:
        if level == len(_LEVELS):
            return self._unary()
        if level in _LOGICAL_LEVELS:
            return self._logical(level)
        outer = self._begin_chain()
        node = self._binary(level + 1)
        operators = _LEVELS[level]
        while self._token.kind in operators:
            operator = self._take()
            with self._inside(_RULES[level]):
                right = self._binary(level + 1)
            node = Call(operators[operator.kind], [node, right], offset=operator.offset)
            self._add_link()
        self._end_chain(outer)
        return node

    def _logical(self, level: int) -> Node:
        ((sign, function),) = _LEVELS[level].items()
        terms = [self._binary(level + 1)]
        offsets = []
        while operator := self._accept(sign):
            offsets.append(operator.offset)
            terms.append(self._binary(level + 1))
        return _balanced(function, terms, offsets)

    def _unary(self) -> Node:
        first = self._token
        if first.kind not in _SIGNS or self._is_signed_number():
            return self._member()
        count = 0
        while self._accept(first.kind):
            count += 1
        node = self._member()
        return node if count % 2 == 0 else Call(_SIGNS[first.kind], [node], offset=first.offset)

    def _is_signed_number(self) -> bool:
        return self._token.kind == "-" and self._stream[self._next + 1].kind in ("int", "float")

    def _member(self) -> Node:
        outer = self._begin_chain()
        node = self._primary()
        while self._token.kind in (".", "["):
            operator = self._take()
            node = (
                self._dot(node, operator) if operator.kind == "." else self._index(node, operator)
            )
            self._add_link()
        self._end_chain(outer)
        return node

    def _dot(self, operand: Node, dot: Token) -> Node:
        optional = self._accept("?")
        name = self._take()
        if name.kind not in ("name", "escaped"):
            self._next -= 1
            raise self._unexpected("a field name")
        if optional:
            field = Literal(_field(name), offset=name.offset)
            return Call("_?._", [operand, field], offset=dot.offset)
        if name.kind == "name" and (opening := self._accept("(")):
            return self._call(name.text, opening.offset, self._arguments(), operand)
        return Select(operand, _field(name), offset=dot.offset)

    def _index(self, operand: Node, bracket: Token) -> Node:
        optional = self._accept("?")
        key = self._expression()
        self._expect("]")
        return Call("_[?_]" if optional else "_[_]", [operand, key], offset=bracket.offset)

    def _arguments(self) -> list[Node]:
        if self._accept(")"):
            return []
        arguments = [self._expression()]
        while self._accept(","):
            arguments.append(self._expression())
        self._expect(")")
        return arguments

    def _call(self, name: str, offset: int, args: list[Node], target: Node | None) -> Node:
        macro = self._macros.get((name, len(args), target is not None))
        expanded = macro(Factory(offset), target, args) if macro else None
        return expanded or Call(name, args, target, offset=offset)

    def _primary(self) -> Node:
        token = self._token
        if token.kind in _LITERALS or self._is_signed_number():
            return self._literal()
        if self._accept("("):
            node = self._expression()
            self._expect(")")
            return node
        if token.kind in _CLOSING:
            return self._aggregate(_CLOSING[token.kind])
        if token.kind in ("name", "."):
            return self._name()
        raise self._unexpected("a value")

    def _literal(self) -> Node:
        sign = self._accept("-")
        token = self._take()
        offset = sign.offset if sign else token.offset
        try:
            value = _LITERALS[token.kind](("-" if sign else "") + token.text)
        except ValueError as error:
            raise ParseError(offset, str(error)) from None
        return Literal(value, offset=offset)

    def _aggregate(self, closing: str) -> Node:
        """Read a list or map up to its closing bracket, which can follow a trailing comma."""
        offset = self._take().offset
        entries = list[Entry]()
        if self._token.kind == "," and self._stream[self._next + 1].kind == closing:
            # A trailing comma is allowed even if there is no item, as in `[,]`.
            self._take()
        while not self._accept(closing):
            optional = self._accept("?") is not None
            key = None
            value = self._expression()
            if closing == "}":
                self._expect(":")
                key = value
                value = self._expression()
            entries.append(Entry(value, optional, key))
            if not self._accept(",") and self._token.kind != closing:
                raise self._unexpected(f"',' or {closing!r}")
        return Aggregate(entries, is_map=closing == "}", offset=offset)

    def _name(self) -> Node:
        dot = self._accept(".")
        token = self._expect("name", "a name")
        if token.text in _RESERVED:
            offset = dot.offset if dot else token.offset
            raise ParseError(offset, f"{token.text!r} is a reserved word")
        name = ("." if dot else "") + token.text
        if opening := self._accept("("):
            return self._call(name, opening.offset, self._arguments(), None)
        return Ident(name, offset=token.offset)


def _check_depth(depth: int) -> None:
    if depth > _MAX_DEPTH:
        raise ParseError(-1, f"nested deeper than {_MAX_DEPTH} levels")


def _balanced(function: str, terms: Sequence[Node], offsets: Sequence[int]) -> Node:
    """Join terms with a logical operator in a balanced tree, as cel-go does (parser/helper.go).

    `offsets` are the positions of the operators. The terms are still evaluated from left to right.
    """
    if not offsets:
        return terms[0]
    middle = len(offsets) // 2
    left = _balanced(function, terms[: middle + 1], offsets[:middle])
    right = _balanced(function, terms[middle + 1 :], offsets[middle + 1 :])
    return Call(function, [left, right], offset=offsets[middle])


def _field(token: Token) -> str:
    return token.text[1:-1] if token.kind == "escaped" else token.text


_LITERALS: dict[str, Callable[[str], Value]] = {
    "int": parse_int,
    "uint": parse_uint,
    "float": parse_double,
    "string": parse_string,
    "bytes": parse_bytes,
    "true": lambda _: True,
    "false": lambda _: False,
    "null": lambda _: None,
}
