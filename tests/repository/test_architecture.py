"""docs/how-it-works/architecture.md names the modules that do the work; each of them has to exist."""

from __future__ import annotations

import re
from pathlib import Path

ROOT = Path(__file__).parents[2]
PACKAGES = {
    path.parent.name: path.parent for path in ROOT.glob("packages/*/src/[a-z]*/__init__.py")
}


def exists(module: str) -> bool:
    package, _, path = module.partition(".")
    base = PACKAGES[package] / path.replace(".", "/")
    return base.with_suffix(".py").is_file() or (base / "__init__.py").is_file()


def test_every_module_in_the_architecture_page_exists() -> None:
    text = (ROOT / "docs/how-it-works/architecture.md").read_text()
    modules = re.findall(rf"`((?:{'|'.join(PACKAGES)})(?:\.[a-z_]+)+)`", text)
    assert len(modules) > 20
    assert [module for module in modules if not exists(module)] == []
