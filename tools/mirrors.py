"""Read the mirrors and proxies for Debian and PyPI from the host's configuration.

The builds need no settings of their own, because they use the settings of this machine's apt and
pip.
"""

from __future__ import annotations

import os
import re
import subprocess
from collections.abc import Iterator, Mapping
from pathlib import Path

DEBIAN = "http://deb.debian.org/debian"

# apt's settings about the access to an archive.
APT_SETTINGS = (
    "Acquire::http::Proxy",
    "Acquire::https::Proxy",
    "Acquire::https::CaInfo",
    "Acquire::Retries",
    "Acquire::Check-Valid-Until",
)

CA_BUNDLE = Path("/etc/ssl/certs/ca-certificates.crt")
_PROXIES = ("http_proxy", "https_proxy", "no_proxy")


def debian_mirror(apt: Path = Path("/etc/apt")) -> str:
    """Return the Debian mirror that apt uses here, or `DEBIAN` (on Ubuntu there is none)."""
    return next(_archives(apt, "debian"), DEBIAN)


def security_mirror(apt: Path = Path("/etc/apt")) -> str:
    """Return the mirror of Debian's security updates that apt uses here, or Debian's own."""
    return next(_archives(apt, "debian-security"), f"{DEBIAN}-security")


def _archives(apt: Path, folder: str) -> Iterator[str]:
    files = [apt / "sources.list", *sorted((apt / "sources.list.d").glob("*"))]
    for file in files:
        if file.suffix not in {".list", ".sources"} or not file.is_file():
            continue
        for line in file.read_text(errors="replace").splitlines():
            match = re.match(r"(?:deb\s+(?:\[.*?\]\s+)?|URIs:\s*)(\S+)", line)
            if match and re.fullmatch(rf"https?://.*/{folder}/?", match[1]):
                yield match[1].rstrip("/")


def apt_options() -> list[str]:
    """Return the host's apt settings as configuration lines for mmdebstrap."""
    options = []
    for name in APT_SETTINGS:
        value = _apt_value(name)
        if value:
            options.append(f'{name} "{value}";')
    return options


def _apt_value(name: str) -> str:
    result = subprocess.run(
        ["apt-config", "shell", "VALUE", name], capture_output=True, text=True, check=False
    )
    return result.stdout.strip().removeprefix("VALUE=").strip("'")


def pip_environment(environ: Mapping[str, str] | None = None) -> dict[str, str]:
    """Return the host's pip and proxy variables for a pip that runs in a chroot.

    Variables with paths are left out, because the paths do not exist in the chroot.
    """
    environ = os.environ if environ is None else environ
    variables = {
        name: value
        for name, value in environ.items()
        if name.startswith("PIP_") or name.lower() in _PROXIES
    }
    for path in ("PIP_FIND_LINKS", "PIP_CERT", "PIP_CONFIG_FILE", "PIP_CACHE_DIR"):
        variables.pop(path, None)
    return variables
