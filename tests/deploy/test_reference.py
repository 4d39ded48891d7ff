"""docs/reference has one page for each kind, which is generated from its schema."""

from __future__ import annotations

from tools import reference


def test_the_reference_pages_are_generated_from_the_current_schemas() -> None:
    expected = {
        f"{crd['spec']['names']['singular']}.md": reference.page(crd)
        for crd in reference.definitions()
    }
    assert len(expected) == 3
    committed = {name: (reference.PAGES / name).read_text() for name in expected}
    assert committed == expected, "run ./dev nox -s reference"
