"""Run commands on a newcomer's machine: a minimal Debian with git, python3 and a fresh clone.

python -m harness.fresh trixie './dev demo && ./dev test'
"""

from __future__ import annotations

import os
import shutil
import subprocess
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path
from tempfile import TemporaryDirectory

from harness.vm.setpriv import END_WITH_PARENT, as_user
from tools import cache, mirrors, program

ROOT = Path(__file__).parents[1]
USER = 1000
_CLONE = "/home/user/clone"
_CERTIFICATES = "/usr/local/share/ca-certificates/host.crt"
_APT_CERTIFICATES = "/etc/apt/host.crt"


@dataclass(frozen=True)
class System:
    tree: Path

    def command(self, typed: str, user: int = 0) -> list[str]:
        """Return the command that runs the shell text `typed` in this system's clone, as `user`."""
        unshare = ("unshare", "--mount", "--pid", "--fork", "--kill-child")
        enter = ("sh", str(Path(__file__).with_suffix(".sh")), str(self.tree))
        variables = {
            "HOME": "/home/user" if user else "/root",
            "PATH": "/usr/local/bin:/usr/bin:/bin" + ("" if user else ":/usr/sbin:/sbin"),
            # This machine may reach the registries only through a proxy with its own certificate.
            **mirrors.pip_environment(),
            **dict.fromkeys(("PIP_CERT", "SSL_CERT_FILE"), _CERTIFICATES),
        }
        assignments = (f"{name}={value}" for name, value in variables.items())
        shell = ("env", "-i", f"--chdir={_CLONE}", *assignments, "sh", "-ec", typed)
        return [*END_WITH_PARENT, *unshare, *enter, *as_user(user, user), *shell]


@contextmanager
def system(suite: str, owner: int = 0) -> Iterator[System]:
    """Install a minimal Debian release with a clone of HEAD, yield it, and delete it afterwards.

    `owner` is the ID of the user who owns the clone.
    """
    # Use the cache and not /tmp, which may be in memory.
    with TemporaryDirectory(prefix="fresh-", dir=cache.home()) as folder:
        tree = Path(folder, "root")
        options = [f"--aptopt={line}" for line in mirrors.apt_options()]
        minimal = ("--mode=root", "--variant=apt", "--include=git,python3", "--quiet")
        command = ["mmdebstrap", *minimal, *options, suite, str(tree), mirrors.debian_mirror()]
        subprocess.run(command, check=True)
        certificates = tree / _CERTIFICATES[1:]
        certificates.parent.mkdir(parents=True, exist_ok=True)
        shutil.copy(mirrors.CA_BUNDLE, certificates)
        shutil.copy(mirrors.apt_certificates(), tree / _APT_CERTIFICATES[1:])
        setting = f'Acquire::https::CaInfo "{_APT_CERTIFICATES}";\n'
        # apt reads this folder in the order of the names, and the last value of a setting counts.
        (tree / "etc/apt/apt.conf.d/99z-certificates").write_text(setting)
        with (tree / "etc/passwd").open("a") as accounts:
            accounts.write(f"user:x:{USER}:{USER}::/home/user:/bin/sh\n")
        (tree / "etc/hosts").write_text("127.0.0.1 localhost\n::1 localhost\n")
        subprocess.run(
            ["git", "clone", "--quiet", "--no-local", ROOT, tree / _CLONE[1:]], check=True
        )
        subprocess.run(["chown", "-R", f"{owner}:{owner}", tree / "home/user"], check=True)
        yield System(tree)


def main() -> int:
    """Run the shell commands from the command line in a new system; return their exit status."""
    if len(sys.argv) != 3 or os.geteuid() != 0:
        sys.exit("usage, as root: python -m harness.fresh SUITE COMMANDS")
    with system(sys.argv[1]) as fresh:
        return subprocess.run(fresh.command(sys.argv[2]), check=False).returncode


if __name__ == "__main__":
    program.run(main)
