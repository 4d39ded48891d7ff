"""The nodes for containers in a user namespace. Only root may create real ones."""

import os
import stat
from pathlib import Path

from uinputrelay._mirrors import openablenodes


def test_each_number_gets_one_node_for_all_in_a_folder_for_root(tmp_path, monkeypatch):
    made, folder = [], tmp_path / "nodes"

    def mknod(path, mode, number):
        made.append((stat.S_IFMT(mode), os.major(number), os.minor(number)))
        Path(path).touch(stat.S_IMODE(mode))

    monkeypatch.setattr(os, "mknod", mknod)
    folder.mkdir(0o755)
    for _ in range(2):
        openablenodes.create(folder)
    assert len(made) == len(set(made))
    assert {(stat.S_IFCHR, 13, minor) for minor in (0, 15, 64, 95, 256, 1023)} <= set(made)
    modes = [stat.S_IMODE(path.stat().st_mode) for path in (folder, folder / "13:64")]
    assert modes == [0o700, 0o666]


def test_a_relay_that_cannot_create_them_says_so_and_goes_on(tmp_path, caplog):
    (tmp_path / "file").touch()
    openablenodes.create(tmp_path / "file/nodes")
    assert "user namespace cannot open the mirrors" in caplog.text
