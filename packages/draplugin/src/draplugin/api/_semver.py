"""Semantic versions with the rules of github.com/blang/semver v4, which Kubernetes uses.

The API server's validation is less strict: it accepts attributes with numbers that do not fit into
64 bits, and then every selector fails for that device.
"""

from __future__ import annotations

from dataclasses import dataclass

from ._formats import SEMVER


class VersionError(ValueError):
    """The text is not a valid semantic version."""


@dataclass(frozen=True, slots=True)
class Version:
    """A version without its build metadata, which does not affect comparisons."""

    major: int
    minor: int
    patch: int
    pre: tuple[int | str, ...] = ()

    def compare(self, other: Version) -> int:
        """Compare the precedence (semver.org 2.0.0, rule 11); return -1, 0 or 1."""
        key = self._key()
        other_key = other._key()
        return (key > other_key) - (key < other_key)

    def _key(self) -> tuple[object, ...]:
        # A release follows its pre-releases; numeric identifiers precede alphanumeric ones.
        pre = tuple((isinstance(part, str), part) for part in self.pre)
        return (self.major, self.minor, self.patch, not self.pre, pre)


def parse(text: str) -> Version:
    """Parse a version such as `1.2.3-rc.1+build`; raises `VersionError`."""
    match = SEMVER.match(text)
    if match is None:
        raise VersionError(f"{text!r} is not a semantic version (semver.org 2.0.0), such as 1.2.0")
    major, minor, patch = map(int, match.group("major", "minor", "patch"))
    words = match["pre"].split(".") if match["pre"] else []
    pre = tuple(int(word) if word.isdigit() else word for word in words)
    if max(major, minor, patch, *(part for part in pre if isinstance(part, int))) >= 2**64:
        raise VersionError(f"{text!r} has a number that does not fit into 64 bits")
    return Version(major, minor, patch, pre)


def parse_tolerant(text: str) -> Version:
    """Parse a version as `semver(text, true)` does, `v1.2` as 1.2.0; raises `VersionError`."""
    parts = [_stripped(part) for part in text.removeprefix("v").split(".", 2)]
    if len(parts) < 3 and set(parts[-1]) & set("+-"):
        raise VersionError(f"{text!r} needs three numbers before a pre-release or build metadata")
    return parse(".".join([*parts, "0", "0"][:3]))


def _stripped(part: str) -> str:
    if len(part) < 2:
        return part
    stripped = part.lstrip("0")
    return stripped if stripped[:1].isdigit() else "0" + stripped
