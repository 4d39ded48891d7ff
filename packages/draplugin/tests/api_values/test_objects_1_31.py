"""Compare the validation of v1alpha3 objects with a real API server of Kubernetes 1.31.14.

Only `nox -s oracles` builds and runs that server; these tests have the marker `oracles`.
"""

from __future__ import annotations

import os
from collections.abc import Iterator

import pytest
from draplugin.api import read, write

from . import generate
from .generate import Case
from .rows import ROWS, Row
from .server import ApiClient
from .test_objects_oracle import _stored, differences

pytestmark = [pytest.mark.oracles, pytest.mark.long("oracles"), pytest.mark.timeout(1800)]
_SEED = 20_260_803
_COUNT = 400


@pytest.fixture(scope="module")
def server() -> Iterator[ApiClient]:
    """Start an API server of 1.31; the first build takes some minutes."""
    from harness.cluster import oracles

    with oracles.start_old() as running, ApiClient(running.kubeconfig) as client:
        yield client


@pytest.mark.parametrize("row", [row for row in ROWS if row.server == (1, 31)])
def test_server_gives_recorded_verdicts(server: ApiClient, row: Row) -> None:
    assert server.create(row.object()).causes == frozenset(row.causes)


def test_generated_objects_get_same_verdict_and_paths(
    server: ApiClient, capsys: pytest.CaptureFixture[str]
) -> None:
    seed = int(os.environ.get("DRAPLUGIN_SEED", _SEED))
    with capsys.disabled():
        print(f"\n{_COUNT} objects in v1alpha3 from seed {seed}")
    cases = generate.cases(seed, ("v1alpha3",), _COUNT)
    assert differences(cases, server, (1, 31)) == [], f"seed {seed}"


def test_round_trip_through_server_changes_nothing(server: ApiClient) -> None:
    for case in generate.cases(_SEED + 1, ("v1alpha3",), 60):
        valid = Case(case.seed, case.kind, "v1alpha3", ())
        sent = write(read(valid.object()), "v1alpha3").object
        result = server.create(sent)
        assert result.accepted, (valid, result)
        assert read(_stored(result.object)) == read(sent)
