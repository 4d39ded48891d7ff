"""What the pages of the manual show agrees with the code: objects, commands, options and paths.

tests/deploy and the packages run the commands of some pages as well.
"""

from __future__ import annotations

import json
import re
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

import bluetooth_operator.__main__
import bluetooth_web.__main__
import bluezclient._cli
import draplugin._cli
import inputid._cli
import kubectl_bluetooth.__main__
import nox.registry
import pytest
import uinputrelay._cli
import yaml
from draplugin.explain._lint import Context, is_checked, lint

import noxfile  # noqa: F401 - it registers its sessions
from tools import manual
from tools.manifests import CRDS, SAMPLES, documents, objects

ROOT = Path(__file__).parents[2]
Object = dict[str, Any]
PAGES = manual.pages()
ids = pytest.mark.parametrize("page", PAGES, ids=map(str, PAGES))
FENCE = re.compile(r"^ *```(\w*)\n(.*?)^ *```$", re.MULTILINE | re.DOTALL)
PROGRAMS: dict[str, Callable[[list[str]], int]] = {
    "kubectl bluetooth": kubectl_bluetooth.__main__.main,
    "bluetooth-operator": bluetooth_operator.__main__.main,
    "bluetooth-web": bluetooth_web.__main__.main,
    "bluezclient": bluezclient._cli.main,
    "draplugin": draplugin._cli.main,
    "inputid": inputid._cli.main,
    "uinputrelay": uinputrelay._cli.main,
}


def read(page: Path) -> str:
    return (ROOT / page).read_text()


def blocks(text: str, *languages: str) -> list[str]:
    return [block for language, block in FENCE.findall(text) if language in languages]


def shell_lines(text: str) -> list[str]:
    """The lines of all shell blocks, of all indented blocks, and the code within sentences."""
    rest = FENCE.sub("", text)
    lines = [line for block in blocks(text, "sh") for line in block.splitlines()]
    typed = [
        line[2:]
        for block in blocks(text, "console")
        for line in block.splitlines()
        if line.startswith("$ ")
    ]
    return [
        *lines,
        *typed,
        *re.findall(r"^ {4,}(.+)$", rest, re.MULTILINE),
        *re.findall(r"`([^`\n]+)`", rest),
    ]


def yaml_objects(text: str) -> list[Object]:
    """The objects in YAML blocks, and those that a command gets as its standard input."""
    found = [
        *blocks(text, "yaml"),
        *re.findall(r"<<EOF\n(.*?)^EOF", text, re.MULTILINE | re.DOTALL),
    ]
    parsed = [value for block in found for value in yaml.safe_load_all(block)]
    return [value for value in parsed if isinstance(value, dict) and "kind" in value]


@ids
def test_the_objects_on_a_page_are_valid(page: Path) -> None:
    shown = yaml_objects(read(page))
    context = Context.of([*objects(SAMPLES), *shown])
    reports = [lint(shown_object, context) for shown_object in shown if is_checked(shown_object)]
    assert [error for report in reports for error in report.errors] == []
    # That page explains warnings; a test of draplugin compares them.
    if page != Path("packages/draplugin/docs/deviceclass.md"):
        assert [warning for report in reports for warning in report.warnings] == []


SCHEMAS = {
    crd["spec"]["names"]["singular"]: crd["spec"]["versions"][0]["schema"]["openAPIV3Schema"]
    for crd in documents(CRDS)
    if crd["kind"] == "CustomResourceDefinition"
}
TYPES = {"object": dict, "array": list, "string": str, "integer": int, "boolean": bool}


def differences(schema: Object, value: object, path: str) -> Iterator[str]:
    """The fields that a schema does not have, and those with another type."""
    if not isinstance(value, TYPES[schema["type"]]):
        yield f"{path} is not of the type {schema['type']}"
    elif isinstance(value, dict) and "properties" in schema:
        for name, field in value.items():
            if name in schema["properties"]:
                yield from differences(schema["properties"][name], field, f"{path}.{name}")
            else:
                yield f"{path}.{name} does not exist"


def own_specs(page: Path) -> Iterator[tuple[str, Object]]:
    """The kind and the spec of each object of the operator, also in `kubectl patch`."""
    for shown in yaml_objects(read(page)):
        if shown["kind"].lower() in SCHEMAS:
            yield shown["kind"].lower(), shown["spec"]
    for line in shell_lines(read(page)):
        patch = re.search(r"kubectl patch (\w+) .*-p '(\{ *\"spec\".+\})'", line)
        if patch:
            yield patch[1], json.loads(patch[2])["spec"]


@ids
def test_the_settings_of_the_operators_objects_exist(page: Path) -> None:
    specs = [(SCHEMAS[kind]["properties"]["spec"], spec) for kind, spec in own_specs(page)]
    assert [text for schema, spec in specs for text in differences(schema, spec, "spec")] == []


def calls(page: Path) -> Iterator[tuple[str, list[str]]]:
    """The programs of this repository that a page calls, with their arguments."""
    start = rf"(?:^|[|;$] |sudo )({'|'.join(PROGRAMS)}) ([^|>#`]+)"
    for line in shell_lines(read(page)):
        for program, arguments in re.findall(start, line):
            yield program, re.findall(r"'[^']*'|\"[^\"]*\"|\S+", arguments)


@ids
def test_the_options_on_a_page_exist(page: Path, capsys: pytest.CaptureFixture[str]) -> None:
    for program, words in calls(page):
        command = [] if words[0].startswith("-") else words[:1]
        with pytest.raises(SystemExit) as ended:
            PROGRAMS[program]([*command, "--help"])
        assert ended.value.code == 0, f"{program} has no command {words[0]}"
        help_ = capsys.readouterr().out
        options = [word.split("=")[0] for word in words if re.match(r"--?[a-z]", word)]
        missing = [name for name in options if not re.search(rf"(?<![\w-]){name}\b", help_)]
        assert missing == [], f"{program} {' '.join(words)}"


@ids
def test_the_paths_in_commands_exist(page: Path) -> None:
    path = r"(?<![\w./-])(?:\./)?((?:demo|deploy|docs|harness|packages|tests|tools)/[\w./-]*)"
    found = re.findall(path, "\n".join(shell_lines(read(page))))
    # A folder in upper case stands for any name.
    named = [name for name in found if not re.search(r"/[A-Z]+/", name)]
    assert [name for name in named if not (ROOT / name).exists()] == []


def test_the_sessions_of_nox_on_the_pages_exist() -> None:
    sessions = set(nox.registry.get())
    lines = [line.partition("#")[0] for page in PAGES for line in shell_lines(read(page))]
    named = [
        found for line in lines for found in re.findall(r"nox -s ((?:\"?[a-z][^ ]* ?)+)", line)
    ]
    words = {re.sub(r'"|\(.*', "", word) for names in named for word in names.split()}
    assert len(words) > 5
    assert words - sessions == set()


def test_the_navigation_of_the_website_has_every_page_once() -> None:
    listed = re.findall(
        r"^ +- (?:.+: )?(\S+\.md)$", (ROOT / "mkdocs.yml").read_text(), re.MULTILINE
    )
    assert sorted(listed) == sorted(map(str, PAGES))


def test_the_content_of_list_items_is_indented_for_the_website() -> None:
    page = "1. One\n   more\n\n       code\n\ntext\n\n    code\n\n* a\n  * b\n\n```\n* x\n  y\n```"
    copy = (
        "1. One\n    more\n\n        code\n\ntext\n\n    code\n\n* a\n    * b\n\n```\n* x\n  y\n```"
    )
    assert manual.indented(page) == copy
