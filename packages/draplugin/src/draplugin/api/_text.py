"""Read the text of a YAML or JSON file."""

from __future__ import annotations

import json
from typing import IO

#: The maximum size of a file. For comparison, the slices of 1,000 nodes take about 10 MB.
MAX_BYTES = 64 * 2**20


class FileError(ValueError):
    """A file is too large, is not text, or contains something other than YAML or JSON objects."""


def read_text(file: IO[bytes]) -> str:
    """Read a YAML or JSON file in the encodings that `json.loads` accepts, such as UTF-16.

    A byte that is not UTF-8 becomes a surrogate, so that it spoils only its own document. Raises
    FileError if the file is too large or is not text.
    """
    data = file.read(MAX_BYTES + 1)
    if len(data) > MAX_BYTES:
        raise FileError(f"has more than {MAX_BYTES >> 20} MiB")
    try:
        return data.decode(json.detect_encoding(data), "surrogateescape")
    except UnicodeDecodeError:
        raise FileError("is not a text file in UTF-8 or UTF-16; save it as UTF-8") from None
