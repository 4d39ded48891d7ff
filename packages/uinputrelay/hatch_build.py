"""Compile forward.c into the wheel. HATCH_BUILD_HOOK_ENABLE_CUSTOM=true turns this on.

Without it the wheel runs on every machine, and the relay uses more CPU time.
"""

from __future__ import annotations

import os
import subprocess
import sysconfig
from pathlib import Path
from typing import Any

from hatchling.builders.hooks.plugin.interface import BuildHookInterface

SOURCE = "src/uinputrelay/forwarding/forward.c"
OPTIONS = ("-std=gnu11", "-O2", "-Wall", "-Wextra", "-Werror", "-shared", "-fPIC", "-s")


class CompileHook(BuildHookInterface[Any]):
    """Adds forward.so, which any version of Python can load."""

    def initialize(self, _version: str, build_data: dict[str, Any]) -> None:
        """Compile before the files of the wheel are collected."""
        source = Path(self.root, SOURCE)
        result = source.with_suffix(".so")
        # Several wheels may be built from this folder at the same time.
        new = result.with_suffix(f".{os.getpid()}.so")
        subprocess.run([os.environ.get("CC", "cc"), *OPTIONS, "-o", new, source], check=True)
        new.replace(result)
        build_data["force_include"][str(result)] = "uinputrelay/forwarding/forward.so"
        build_data["pure_python"] = False
        platform = sysconfig.get_platform().replace("-", "_").replace(".", "_")
        build_data["tag"] = f"py3-none-{platform}"
