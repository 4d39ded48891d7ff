"""`python -m harness.vm`: build and use the lab's virtual machine. See README.md."""

from __future__ import annotations

from harness.vm.cli import main
from tools import program

if __name__ == "__main__":
    program.run(main)
