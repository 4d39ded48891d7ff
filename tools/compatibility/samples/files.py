"""The file of a sample that the product sends to another program instead of writing it to disk."""

from __future__ import annotations

import json
from pathlib import Path


def write_json(folder: Path, name: str, document: object) -> None:
    """Write a document to NAME.json."""
    (folder / f"{name}.json").write_text(json.dumps(document, indent=1) + "\n")
