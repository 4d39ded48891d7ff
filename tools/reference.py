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
# The descriptions of the fields that only the users of liken's Go operator need begin like this.
LIKEN_ONLY = "Set only with the optional component liken-status."
CONDITIONS = "The [conditions and their reasons](devices.md#conditions)."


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
    lines = [
        f"# {names['kind']}",
        NOTE,
        schema["description"],
        f"`apiVersion: {crd['spec']['group']}/{version['name']}`, {_scope(crd)}.",
        f"The short name for kubectl is `{names['shortNames'][0]}`.",
        f"## spec\n\n{spec['description']}",
        _table(_fields(spec, "")),
        f"## status\n\n{status['description']}",
        _table(_fields(status, "")),
    ]
    return "\n\n".join(lines) + "\n"


def _scope(crd: Manifest) -> str:
    if crd["spec"]["scope"] == "Cluster":
        return "without a namespace"
    return "in a namespace"


def _fields(schema: Manifest, path: str) -> Iterator[tuple[str, str, str]]:
    """Yield name, type and description of each field, including the fields of lists.

    The fields for liken-status and those of a condition are left to `kubectl explain`.
    """
    for name, field in schema.get("properties", {}).items():
        if field["description"].startswith(LIKEN_ONLY):
            continue
        if name == "conditions":
            yield "`conditions`", _type(field), CONDITIONS
            continue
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


def _table(rows: Iterable[tuple[str, str, str]]) -> str:
    """Return a Markdown table of fields."""
    header = [("field", "type", "description"), ("---",) * 3]
    return "\n".join(f"| {' | '.join(row)} |" for row in [*header, *rows])


def main() -> None:
    """Write all pages."""
    PAGES.mkdir(exist_ok=True)
    for crd in definitions():
        (PAGES / f"{crd['spec']['names']['singular']}.md").write_text(page(crd))


if __name__ == "__main__":
    main()
