"""A kubectl that gives recorded answers. The tests of `Kubectl` itself use the real one."""

from __future__ import annotations

import json
from collections.abc import Iterable, Iterator
from pathlib import Path
from typing import Any

import pytest
from kubectl_bluetooth.cluster.kubectl import Event, Kubectl, KubectlError, Object
from kubectl_bluetooth.terminal import Terminal

RECORDED = Path(__file__).parent / "recorded"
# The starts of the two calls of the overview. The first lists the templates and most kinds without
# a namespace, and the second the claims and the slices.
OVERVIEW = "get resourceclaimtemplates.v1.resource.k8s.io,"
CLAIMS_AND_SLICES = "get resourceclaims.v1.resource.k8s.io,"
# One object for each reason, as the operator writes them.
OBJECTS: list[Object] = [
    json.loads(line) for line in (RECORDED / "objects.jsonl").read_text().splitlines()
]


def objects(kind: str) -> dict[str, Object]:
    """The recorded objects of a kind, by a name for the test."""
    found = {}
    for item in OBJECTS:
        if item["kind"] == kind:
            reasons = dict.fromkeys(
                condition["reason"] for condition in item["status"]["conditions"]
            )
            found[" ".join([item["status"].get("phase", ""), *reasons]).strip()] = item
    return found


class RecordedKubectl(Kubectl):
    """Answers calls by the first words of their arguments, and notes the calls."""

    def __init__(
        self,
        answers: dict[str, Any],
        events: Iterable[Event | None] = (),
        options: Iterable[str] = (),
    ) -> None:
        super().__init__(*options)
        # Unless a test says otherwise, the cluster has no claims and no templates.
        self._answers = {OVERVIEW: {"items": []}, CLAIMS_AND_SLICES: {"items": []}, **answers}
        self._events = events
        self.calls: list[str] = []

    def run(self, *arguments: str, stdin: str = "") -> str:
        call = " ".join((*arguments, stdin)).strip()
        self.calls.append(call)
        known = [start for start in self._answers if call.startswith(start)]
        assert known, f"no answer for: kubectl {call}"
        answer = self._answers[max(known, key=len)]
        if isinstance(answer, KubectlError):
            raise answer
        return answer if isinstance(answer, str) else json.dumps(answer)

    def watch(self, kind: str, name: str = "", *, tick: float) -> Iterator[Event | None]:
        self.calls.append(f"watch {kind} {name}".strip())
        yield from self._events


def refused(reason: str) -> KubectlError:
    """The error of kubectl when the API server refuses a call."""
    return KubectlError(f"Error from server ({reason}): the API server says why\n")


@pytest.fixture
def terminal() -> Terminal:
    """Output to files, as pytest captures it."""
    return Terminal()
