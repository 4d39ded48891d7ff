"""Compile forward.c into the wheel, if there is a C compiler.

Without it the wheel runs on every machine, and the relay uses more CPU time. With
HATCH_BUILD_HOOK_ENABLE_CUSTOM=true the build fails instead, as it does after a warning.
"""

from __future__ import annotations

import os
import shlex
import subprocess
import sysconfig
from pathlib import Path
from typing import Any

from hatchling.builders.hooks.plugin.interface import BuildHookInterface

SOURCE = "src/uinputrelay/_forwarding/forward.c"
OPTIONS = ("-std=gnu11", "-O2", "-Wall", "-Wextra", "-shared", "-fPIC", "-s")


class CompileHook(BuildHookInterface[Any]):
    """Adds forward.so, which any version of Python can load."""

    def initialize(self, _version: str, build_data: dict[str, Any]) -> None:
        """Compile before the files of the wheel are collected."""
        is_required = os.environ.get("HATCH_BUILD_HOOK_ENABLE_CUSTOM") in ("1", "true")
        try:
            result = _compile(Path(self.root, SOURCE), strict=is_required)
        except (OSError, subprocess.CalledProcessError) as error:
            if is_required:
                raise
            self.app.display_warning(f"building without forward.so, which saves CPU time: {error}")
            return
        build_data["force_include"][str(result)] = "uinputrelay/_forwarding/forward.so"
        build_data["pure_python"] = False
        platform = sysconfig.get_platform().replace("-", "_").replace(".", "_")
        build_data["tag"] = f"py3-none-{platform}"


def _compile(source: Path, *, strict: bool) -> Path:
    result = source.with_suffix(".so")
    # Several wheels may be built from this folder at the same time.
    new = result.with_suffix(f".{os.getpid()}.so")
    compiler = [*shlex.split(os.environ.get("CC", "cc")), *(["-Werror"] if strict else [])]
    subprocess.run([*compiler, *OPTIONS, "-o", new, source], check=True)
    return new.replace(result)
