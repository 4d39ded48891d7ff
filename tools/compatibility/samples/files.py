"""Write a sample of a document that the product sends to another program and not to a file."""

from __future__ import annotations

import json
from pathlib import Path


def write_json(folder: Path, name: str, document: object) -> None:
    """Write a document to NAME.json."""
    (folder / f"{name}.json").write_text(json.dumps(document, indent=1) + "\n")
