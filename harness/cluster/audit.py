"""Configure and read the API server's audit log of service accounts outside kube-system."""

from __future__ import annotations

import json
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Any

FILE = "requests.log"


@dataclass(frozen=True)
class Request:
    """A request that the API server has answered, from its audit log.

    `resource` includes the subresource, as in `adapters/status`.
    """

    user: str
    verb: str
    group: str
    resource: str
    name: str
    code: int
    message: str


def policy() -> str:
    """Return the audit policy: one line for each answered request, without its content."""
    rules = [
        {"level": "None", "userGroups": ["system:serviceaccounts:kube-system"]},
        {"level": "Metadata", "userGroups": ["system:serviceaccounts"]},
    ]
    kind = {"apiVersion": "audit.k8s.io/v1", "kind": "Policy"}
    return json.dumps(kind | {"omitStages": ["RequestReceived"], "rules": rules})


def read(folder: Path) -> Iterator[Request]:
    """Yield each request for a resource from the audit log in `folder`.

    A watch appears twice, at its start and at its end.
    """
    for line in (folder / FILE).read_text().splitlines():
        event = json.loads(line)
        if "objectRef" in event:
            yield _request(event, event["objectRef"])


def _request(event: dict[str, Any], target: dict[str, str]) -> Request:
    subresource = target.get("subresource")
    status = event.get("responseStatus", {})
    return Request(
        event["user"]["username"],
        event["verb"],
        target.get("apiGroup", ""),
        target["resource"] + (f"/{subresource}" if subresource else ""),
        target.get("name", ""),
        status.get("code", 0),
        status.get("message", ""),
    )
