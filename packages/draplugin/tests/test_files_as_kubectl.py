"""A file has the values that kubectl reads from it, or both refuse it, with listed exceptions."""

import io
import json
import subprocess
import textwrap
import tracemalloc

import pytest
from draplugin.api import _files as files
from draplugin.api._text import FileError, read_text
from draplugin.api._yaml import dump
from hypothesis import given
from hypothesis import strategies as st

HEAD = "apiVersion: example.com/v1\nkind: Thing\nmetadata: {name: a}\n"
JSON = '{"apiVersion": "example.com/v1", "kind": "Thing", "metadata": {"name": "a"}, "v": %s}'
SCALARS = """
    y n Y on OFF yEs ~ null Null nUll 0 -0 +1 010 0o10 08 0x1F -0x1f 0b11 1_000 _1 1_ 1:30 190:20:30
    1e3 1E3 1e+3 1.0 1. .5 -.5 +.5 1.5e3 1_0.5 0.1e-2 1e400 9223372036854775807 9223372036854775808
    18446744073709551616 2020-01-01 2020-01-01T10:00:00Z = << . - 1.2.3 00:11:22:33:44:55 12e03 0x
    11:22:33:44:55:00 12345e678901
"""
VALUES = [
    *(
        "!!str 1",
        "!!int '1'",
        "!!float 1",
        "!!bool yes",
        "!!null ''",
    ),
    *("!!int a", "!!binary '*'", ".inf", ".nan", "'a''b'", r'"\u00e9\x41"', '"a\\qb"'),
    *("{2: a, true: b, 1.5: c}", "{a: 1, a: 2}", "{[a]: 1}", "[a, b,]", "{a, b}"),
    *("|\n  a\n  b\n", ">-\n  a\n\n  b\n", "|+\n  a\n\n", "a\n  b", "a: b", "@a", "a # c", "a#c"),
    *("[&a {x: 1}, *a]", "*missing", "\ta", "a\t", "Пульт 🎮", "a\x07"),
    *("[&a {x: 1}, {<<: *a, x: 2}]", "{<<: [{x: 1}, {x: 2}]}"),
    *("!!binary aGk=", "!own 1", "[&a 1, &a 2, *a]", "&a [*a]", "{~: 1}", "{x: 2, <<: {x: 1}}"),
    *("!!timestamp b", "!!timestamp 2020-01-01"),
    *("{<<: 1}", "{'<<': 1}", "\n\t- a", "[a"),
]
TEXTS = [
    *(f"{HEAD}v: {value}\n" for value in VALUES),
    HEAD + "v:\n" + "".join(f"- {value}\n" for value in SCALARS.split() if value != "-"),
    *(JSON % value for value in ("1.0", "1e2", r'"\ud83c\udfae"', r'"\ud800"', "[1,]", "NaN")),
    *(JSON % 1 + between + JSON % 2 for between in ("", "\n", "\n---\n", ",")),
    JSON.replace(", ", ",\n\t") % '{"a": 1, "a": 2}',
    JSON % 1 + "\n# a comment\n",
    f"[{JSON % 1}]",
    *(HEAD + line + HEAD for line in ("---\n", "--- # c\n", "---\t\n", "--- a\n", "---\n---\n")),
    *(f"---\n{HEAD}...\n", f"# only\n---\n{HEAD}---\n# this\n", HEAD.replace("\n", "\r\n")),
    HEAD.replace("\n", "\t\n"),
    *(f"{HEAD}{blank}\nv: blank\n" for blank in ("\t", " \t", "  ")),
    f"{HEAD}v: |\n  a\n    \n  blank\n",
    HEAD.replace("\n", "\r"),
    f"apiVersion: v1\nkind: List\nitems: [{JSON % 1}, {JSON % 2}]",
    f"{HEAD}---\napiVersion: v1\nkind: List\nitems: []",
    "apiVersion: example.com/v1\nkind: ThingList\nitems: [{metadata: {name: a}}]",
]
ENCODED = [
    ("\ufeff" + text).encode(encoding)
    for text in (f"{HEAD}v: é\r\n---\r\n{HEAD}", JSON % 1)
    for encoding in ("utf-8", "utf-16-le", "utf-16-be")
]
BOM, OTHER = "\ufeff", HEAD.replace("name: a", "name: b")
PARTS = [
    *(BOM + start + OTHER for start in ("---\n", "# c\n", "# c\n---\n", "\n")),
    *(BOM, BOM + JSON % 1),
]
JOINED = [
    *((HEAD + between + part).encode() for between in ("", "---\n") for part in PARTS),
    *(f"{HEAD}---\n{BOM}{OTHER}".replace("\n", end).encode() for end in ("\n", "\r\n")),
    f"{JSON % 1}\n{BOM}{OTHER}".encode(),
    *(
        f"{HEAD}---\n".encode(one) + OTHER.encode(two)
        for one in ("utf-8", "utf-16")
        for two in ("utf-8", "utf-16")
    ),
    f"{HEAD}v: a---\n{OTHER}".encode(),
]
# kubectl reads these files without an error, but changes or drops a part of them.
MISREAD_BY_KUBECTL = [
    *((first + BOM + OTHER).encode() for first in (HEAD, "---\n", f"{JSON % 1}\n---\n")),
    f"{HEAD}...\n{OTHER}".encode(),
    f"{HEAD}---\n{JSON % 1}{JSON % 2}".encode(),
    f"{HEAD}---\n{OTHER}".replace("\n", "\r").encode(),
    f"{HEAD}v: é".encode("cp1252"),
    (JSON % '"é"').encode("cp1252"),
]


def own(data):
    try:
        found = list(files.read_documents(read_text(io.BytesIO(data))))
    except FileError:
        return None
    return None if any(it.problem for it in found) else [it.object for it in found]


def as_go(digits):
    return int(digits) if abs(int(digits)) < 2**63 else float(digits)


def of_kubectl(program, file):
    command = [program, "label", "--local", "--kubeconfig=/dev/null", "-o=json", "-f", file, "x=y"]
    result = subprocess.run(command, capture_output=True, text=True, check=False)
    if result.returncode:
        return None
    objects = json.loads("[" + result.stdout.replace("}\n{", "},{") + "]", parse_int=as_go)
    for obj in objects:
        del obj["metadata"]["labels"]
    return objects


@pytest.mark.parametrize(
    "data",
    [*(text.encode() for text in TEXTS), *ENCODED, *JOINED],
    ids=lambda data: ascii(data.removeprefix(HEAD.encode())[-40:]),
)
@pytest.mark.ci
def test_a_file_has_the_values_that_kubectl_reads(data, real_kubectl, tmp_path):
    (tmp_path / "file").write_bytes(data)
    assert own(data) == of_kubectl(real_kubectl, tmp_path / "file")


@pytest.mark.parametrize("data", MISREAD_BY_KUBECTL)
def test_a_file_of_which_kubectl_would_lose_a_part_is_refused(data):
    assert own(data) is None


CLEAN = f"{HEAD}address: 11:22:33:44:55:00\n\nday: 2020-01-01\n---\n{OTHER}v: |\n  é\n    b\n"


@pytest.mark.parametrize("encoding", ["utf-8", "utf-8-sig", "utf-16", "utf-16-le"])
@pytest.mark.parametrize("end", ["\n", "\r\n"])
@pytest.mark.parametrize("indent", ["", "    ", "\t"])
def test_a_file_that_was_pasted_or_saved_on_windows_has_the_same_values(indent, end, encoding):
    first, second = own(textwrap.indent(CLEAN, indent).replace("\n", end).encode(encoding))
    assert (first["address"], first["day"]) == ("11:22:33:44:55:00", "2020-01-01")
    assert second["v"] == "é\n  b\n"


@pytest.mark.parametrize(
    ("text", "expected"),
    [
        ("", ""),
        ("    a\n\n  b", "  a\n\nb"),
        ("\ta\n  b", "\ta\n  b"),
        (" \ta\n   b\n  c", "\ta\n  b\n c"),
    ],
)
def test_only_the_indentation_that_all_lines_share_is_ignored(text, expected):
    assert files._dedented(text) == expected


def test_an_indented_line_costs_hardly_more_memory_than_its_text():
    text = "a:\n" + "  #\n" * 50_000
    tracemalloc.start()
    try:
        list(files.read_documents(text))
        assert tracemalloc.get_traced_memory()[1] < 5 * len(text)
    finally:
        tracemalloc.stop()


def test_wrong_separators_do_not_make_the_time_grow_with_their_square(monkeypatch):
    searched = []
    monkeypatch.setattr(files, "mentions_devices", searched.append)
    text = "--- !tag\na: b\n" * 100
    list(files.read_documents(text))
    assert 0 < sum(map(len, searched)) <= 2 * len(text)


def test_a_repeated_key_is_listed_with_its_line_but_a_merged_one_is_not():
    (document,) = files.read_documents("a: &a {x: 1}\nb: {<<: *a, x: 2}\nc: 1\nc: 2\nd: *a")
    assert document.duplicates == (("c", 4),)


@pytest.mark.ci
def test_kubectl_reads_a_dumped_string_as_that_string(real_kubectl, tmp_path):
    strings = [*SCALARS.split(), "0X1F", "0_x1", "1e-400", "1e300", ".5e300", "", "a\nb"]
    (tmp_path / "file").write_text(HEAD + dump({"v": strings}))
    assert of_kubectl(real_kubectl, tmp_path / "file")[0]["v"] == strings


PIECES = [*"{}[],:-?&*!|>'\"#%\\ \t\n\r\0", "---\n", "<<", "!!int ", "items", "kind: List\n", "a: "]


@given(st.lists(st.sampled_from([*PIECES, *SCALARS.split()]) | st.text(max_size=3)).map("".join))
def test_any_text_gives_json_objects_or_a_problem_with_its_line(text):
    for document in files.read_documents(text):
        assert document.line >= 1
        json.dumps(
            [document.object, document.problem], allow_nan=False, ensure_ascii=False
        ).encode()
