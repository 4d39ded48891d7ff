"""Compare the validation of objects with a real API server of Kubernetes 1.37 or later.

Objects are sent as dry runs. They have no status, because a server ignores the status of a new
object.
"""

from __future__ import annotations

import json
import os
import re
from collections.abc import Iterator
from typing import Any

import pytest
from draplugin.api import read, write
from draplugin.cel import parse_version
from draplugin.validation import SERVED, validate

from . import generate
from .generate import Case
from .rows import ROWS, SPECS, Row, object_with_spec
from .server import ApiClient, CreateResult

pytestmark = [pytest.mark.api, pytest.mark.timeout(600)]
_SEED = 20_260_802
_COUNT = 400
_VERSIONS = ("v1", "v1beta2", "v1beta1")
# Whether an object is accepted, and otherwise the errors as field and reason.
Verdict = tuple[bool, frozenset[tuple[str, str]]]


@pytest.fixture(scope="module")
def server(pytestconfig: pytest.Config) -> Iterator[ApiClient]:
    """Start a separate server, because the shared one does not serve the beta versions."""
    from harness.cluster import oracles
    from harness.cluster.plugin import binaries

    with (
        oracles.start_new(binaries(pytestconfig)) as running,
        ApiClient(running.kubeconfig) as client,
    ):
        yield client


@pytest.fixture(scope="module")
def release(server):
    return parse_version(server.call("GET", "/version")[1]["gitVersion"])


def served_versions(release):
    return [version for version in _VERSIONS if release <= SERVED[version][1]]


def own_verdict(obj: dict[str, Any], server: tuple[int, int]) -> Verdict:
    """Validate with draplugin.api; like a server, report unknown fields before other errors."""
    verdict = validate(obj, server)
    causes = {(cause.field, cause.reason) for cause in verdict.causes}
    if any(reason == "WrongType" for _, reason in causes):
        causes = {("", "WrongType")}
    elif any(reason == "UnknownField" for _, reason in causes):
        # The server writes the key of a map as `.key` in this message, and otherwise as `[key]`.
        causes = {
            (re.sub(r"\[([a-z]\w*)\]", r".\1", path), reason)
            for path, reason in causes
            if reason == "UnknownField"
        }
    return verdict.accepted, frozenset(causes)


def server_verdict(result: CreateResult) -> Verdict:
    return result.accepted, result.causes


def differences(
    cases: list[Case], server: ApiClient, version: tuple[int, int]
) -> list[tuple[Case, Verdict, Verdict]]:
    """Return the cases with different verdicts, reduced to the mutations that matter."""
    different = []
    for case in cases:
        own_result = own_verdict(case.object(), version)
        server_result = server_verdict(server.create(case.object()))
        if own_result != server_result:
            smaller = differences(case.smaller(), server, version)
            different.append(smaller[0] if smaller else (case, own_result, server_result))
    return different


@pytest.mark.parametrize("row", [row for row in ROWS if row.server == (1, 37)])
def test_server_gives_recorded_verdicts(server: ApiClient, release, row: Row) -> None:
    if row.version not in served_versions(release):
        pytest.skip(f"Kubernetes 1.38 has removed resource.k8s.io/{row.version}")
    assert server.create(row.object()).causes == frozenset(row.causes)


def test_server_gives_recorded_verdicts_for_specs(server: ApiClient) -> None:
    verdicts = []
    for kind, spec, _ in SPECS:
        text = object_with_spec(kind, spec)
        verdicts.append((kind, spec, server.create(json.loads(text), text).accepted))
    assert verdicts == list(SPECS)


def test_generated_objects_get_same_verdict_and_paths(
    server: ApiClient, release, capsys: pytest.CaptureFixture[str]
) -> None:
    versions = served_versions(release)
    seed = int(os.environ.get("DRAPLUGIN_SEED", _SEED))
    with capsys.disabled():
        print(f"\n{_COUNT} objects in {', '.join(versions)} from seed {seed}")
    cases = generate.cases(seed, versions, _COUNT)
    assert differences(cases, server, release) == [], f"seed {seed}"


def _stored(obj: dict[str, Any]) -> dict[str, Any]:
    """Remove what the server added to an object."""
    kept = ("name", "labels", "annotations", "finalizers", "ownerReferences")
    metadata = {name: value for name, value in obj["metadata"].items() if name in kept}
    return {
        "apiVersion": obj["apiVersion"],
        "kind": obj["kind"],
        "metadata": metadata,
        "spec": obj["spec"],
    }


@pytest.mark.parametrize("version", _VERSIONS)
def test_round_trip_through_server_changes_nothing(server: ApiClient, version: str) -> None:
    for case in generate.cases(_SEED + 1, (version,), 60):
        valid = Case(case.seed, case.kind, version, ())
        sent = write(read(valid.object()), version).object
        result = server.create(sent)
        assert result.accepted, (valid, result)
        stored = read(_stored(result.object))
        assert stored == read(sent)
        assert read(write(stored, version).object) == stored
