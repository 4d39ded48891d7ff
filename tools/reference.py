"""Generate a reference page for each kind of the API from its CustomResourceDefinition.

python -m tools.reference      # writes docs/reference/*.md
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from pathlib import Path

from tools import manifests
from tools.manifests import DEPLOY, Manifest

PAGES = Path(__file__).parents[1] / "docs" / "reference"
NOTE = "<!-- Generated from deploy/ by ./dev nox -s reference, so change the schema there. -->"


def definitions() -> list[Manifest]:
    """Return the CustomResourceDefinitions of deploy/, sorted by kind."""
    found = [crd for path in DEPLOY.rglob("crds/*.yaml") for crd in manifests.documents(path)]
    crds = [crd for crd in found if crd["kind"] == "CustomResourceDefinition"]
    return sorted(crds, key=lambda crd: str(crd["spec"]["names"]["kind"]))


def page(crd: Manifest) -> str:
    """Return the reference page of one kind as Markdown."""
    names = crd["spec"]["names"]
    (version,) = crd["spec"]["versions"]
    schema = version["schema"]["openAPIV3Schema"]
    spec, status = (schema["properties"][part] for part in ("spec", "status"))
    columns = [_column(column) for column in version["additionalPrinterColumns"]]
    lines = [
        f"# {names['kind']}",
        NOTE,
        schema["description"],
        f"`apiVersion: {crd['spec']['group']}/{version['name']}`, {_scope(crd)}.",
        f"## spec\n\n{spec['description']}",
        _table("field", "type", _fields(spec, "")),
        f"## status\n\n{status['description']}",
        _table("field", "type", _fields(status, "")),
        f"## Columns of `kubectl get {names['plural']}`",
        f"The short form is `kubectl get {names['shortNames'][0]}`.",
        _table("column", "shown", columns),
    ]
    return "\n\n".join(lines) + "\n"


def _scope(crd: Manifest) -> str:
    if crd["spec"]["scope"] == "Cluster":
        return "without a namespace"
    return "in a namespace"


def _fields(schema: Manifest, path: str) -> Iterator[tuple[str, str, str]]:
    """Yield name, type and description of each field, including the fields of lists."""
    for name, field in schema.get("properties", {}).items():
        # Users do not write the fields of lists, so it does not matter which of them are required.
        required = name in schema.get("required", ()) and not path
        description = f"Required. {field['description']}" if required else field["description"]
        yield f"`{path}{name}`", _type(field), description
        yield from _fields(field, f"{path}{name}.")
        yield from _fields(field.get("items", {}), f"{path}{name}[].")


def _type(field: Manifest) -> str:
    """Return the type of a field in words, such as `list of strings`."""
    if "type" not in field:
        return "any"
    if field["type"] == "array":
        return f"list of {field['items']['type']}s"
    return "time" if field.get("format") == "date-time" else str(field["type"])


def _column(column: Manifest) -> tuple[str, str, str]:
    shown = "with `-o wide`" if column.get("priority") else "always"
    return column["name"].upper(), shown, column.get("description", "The age of the object.")


def _table(first: str, second: str, rows: Iterable[tuple[str, str, str]]) -> str:
    """Return a Markdown table whose last column is the description."""
    header = [(first, second, "description"), ("---",) * 3]
    return "\n".join(f"| {' | '.join(row)} |" for row in [*header, *rows])


def main() -> None:
    """Write all pages."""
    PAGES.mkdir(exist_ok=True)
    for crd in definitions():
        (PAGES / f"{crd['spec']['names']['singular']}.md").write_text(page(crd))


if __name__ == "__main__":
    main()
