"""The sizes of images: a layer that images share counts once, and packages are listed by name."""

from __future__ import annotations

from pathlib import Path

import pytest

from harness.cluster.node.images import Image, write
from tools.images import sizes


def archive(path: Path, content: bytes) -> Path:
    write([Image(path.stem, {"opt/data/file": content}, ["/bin/sh"])], path)
    return path


def test_a_layer_that_images_share_counts_once(tmp_path: Path) -> None:
    first = archive(tmp_path / "first.tar", b"1" * 5000)
    same = archive(tmp_path / "same.tar", b"1" * 5000)
    other = archive(tmp_path / "other.tar", b"2" * 5000)
    assert sizes.total([first, same]) == sizes.total([first])
    assert sizes.total([first, other]) == 2 * sizes.total([first])
    lines = list(sizes.report([first, same, other]))
    assert [line.split("MB  ")[1] for line in lines] == [
        "first, same; unpacked: opt/data 0.0, opt 0.0",
        "other; unpacked: opt/data 0.0, opt 0.0",
        "together",
    ]


@pytest.mark.parametrize(
    ("path", "folder"),
    [
        (
            "opt/venv/lib/python3.14/site-packages/grpc/_cython/cygrpc.so",
            "opt/venv/lib/python3.14/site-packages/grpc",
        ),
        ("usr/lib/python3.14/asyncio/events.py", "usr/lib/python3.14"),
        ("usr/bin/python3.14", "usr/bin"),
        ("etc", "etc"),
    ],
)
def test_files_are_counted_by_package_or_folder(path: str, folder: str) -> None:
    assert sizes.folder(path) == folder
