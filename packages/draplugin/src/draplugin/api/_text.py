"""Read a text file in the encodings that kubectl accepts."""

from __future__ import annotations

import codecs
from typing import IO

#: The maximum size of a file. For comparison, the slices of 1,000 nodes take about 10 MB.
MAX_BYTES = 64 * 2**20


class FileError(ValueError):
    """A file is too large, is not text, or contains something other than YAML or JSON objects."""


def read_text(file: IO[bytes]) -> str:
    """Read a file as UTF-8, or as UTF-16 if it begins with that byte order mark.

    Raises FileError if the file is too large or is not text.
    """
    data = file.read(MAX_BYTES + 1)
    if len(data) > MAX_BYTES:
        raise FileError(f"has more than {MAX_BYTES >> 20} MiB")
    is_wide = data.startswith((codecs.BOM_UTF16_LE, codecs.BOM_UTF16_BE))
    text = data.decode("utf-16" if is_wide else "utf-8-sig", "replace")
    if "\0" in text:
        raise FileError("is not a text file in UTF-8 or UTF-16")
    return text
