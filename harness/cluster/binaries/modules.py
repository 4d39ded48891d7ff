"""Write the head of a go.mod for a Kubernetes release, from the go.mod of that release.

k8s.io/kubernetes finds its parts, such as k8s.io/api, with `replace` lines that name its own
folders. Go ignores those lines in a dependency, so our go.mod must replace each part with its
published version. The set of parts and the required Go differ between releases.
"""

from __future__ import annotations

import re


def head(module: str, release: str, theirs: str) -> str:
    """Return the lines `module`, `go` and `replace`. `theirs` is the go.mod of the release."""
    go = re.search(r"^go [0-9.]+$", theirs, re.MULTILINE)
    parts = re.findall(r"(k8s\.io/[\w-]+) => \./staging/", theirs)
    if go is None or not parts:
        raise ValueError(f"the go.mod of Kubernetes {release} has no go line or no staging modules")
    replacements = (f"replace {part} => {part} {part_version(release)}" for part in parts)
    return "\n\n".join((f"module {module}", go[0], *replacements)) + "\n"


def part_version(release: str) -> str:
    """Return the version of the parts of a release: v0.38.0-rc.0 for 1.38.0-rc.0."""
    return f"v0.{release.removeprefix('1.')}"
