"""Data is handed over in the same way, whether or not this Python has `os.memfd_create`."""

import errno
import os

import pytest
from uinputrelay._handover.memory_file import memory_file


@pytest.fixture(autouse=True, params=["this Python", "without memfd_create"])
def python(request, monkeypatch):
    if request.param != "this Python":
        monkeypatch.delattr(os, "memfd_create", raising=False)


def test_the_file_is_in_memory_and_no_other_program_inherits_it():
    with os.fdopen(memory_file("state"), "r+b", buffering=0) as file:
        file.write(b"data")
        assert os.pread(file.fileno(), 10, 0) == b"data"
        assert os.readlink(f"/proc/self/fd/{file.fileno()}") == "/memfd:state (deleted)"  # noqa: PTH115
        assert not os.get_inheritable(file.fileno())


def test_an_error_of_the_kernel_is_raised():
    with pytest.raises(OSError, match=os.strerror(errno.EINVAL)):
        memory_file("x" * 250)
