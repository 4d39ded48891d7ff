"""Compare the validation of v1alpha3 objects with a real API server of Kubernetes 1.31.14.

Only `nox -s oracles` builds and runs that server; these tests have the marker `oracles`.
"""

from __future__ import annotations

import json
import os
from collections.abc import Iterator
from typing import Any

import pytest
from draplugin.api import read, write
from draplugin.api._files import read_documents

from . import generate
from .generate import Case
from .rows import ROWS, Row
from .server import ApiClient
from .test_objects_oracle import _stored, differences, own_verdict, server_verdict

pytestmark = [pytest.mark.oracles, pytest.mark.release("oracles"), pytest.mark.timeout(1800)]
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


CLASSES = "/apis/resource.k8s.io/v1alpha3/deviceclasses"


def device_class(name: str = "x", **members: Any) -> dict[str, Any]:
    head = {"apiVersion": "resource.k8s.io/v1alpha3", "kind": "DeviceClass"}
    return {**head, "metadata": {"name": name}, **members}


def suitable(*terms: dict[str, Any]) -> dict[str, Any]:
    return {"suitableNodes": {"nodeSelectorTerms": [*terms]}}


def test_suitable_nodes_get_the_same_verdict_and_paths(server: ApiClient) -> None:
    requirements = [
        {"key": key, "operator": operator, "values": values}
        for key in ("metadata.name", "example.com/room", "a b", "")
        for operator in ("In", "NotIn", "Exists", "DoesNotExist", "Gt", "Lt", "Is", "")
        for values in ([], ["1"], ["a"], ["a", "b"], ["A B"])
    ]
    specs = [
        *({"suitableNodes": {}}, {"suitableNodes": None}, suitable(), suitable({}, {})),
        *(
            suitable({name: [it]})
            for name in ("matchExpressions", "matchFields")
            for it in requirements
        ),
    ]
    objects = [device_class(), device_class(spec=None), *(device_class(spec=it) for it in specs)]
    verdicts = [(it, own_verdict(it, (1, 31)), server_verdict(server.create(it))) for it in objects]
    assert [found for found in verdicts if found[1] != found[2]] == []


def apply(server: ApiClient, obj: dict[str, Any], manager: str) -> dict[str, Any]:
    path = f"{CLASSES}/{obj['metadata']['name']}?fieldManager={manager}&force=true"
    status, body = server.call("PATCH", path, json.dumps(obj), "application/apply-patch+yaml")
    assert status in (200, 201), body
    return body


def spec_with(word: str) -> dict[str, Any]:
    term = {
        "matchExpressions": [{"key": word, "operator": "Exists"}],
        "matchFields": [{"key": "metadata.name", "operator": "In", "values": [word]}],
    }
    return {
        "config": [{"opaque": {"driver": f"{word}.example.com", "parameters": {word: 1}}}],
        "selectors": [{"cel": {"expression": f'device.driver == "{word}"'}}],
        **suitable(term),
    }


def test_an_apply_replaces_config_selectors_and_terms_as_a_whole(server: ApiClient) -> None:
    apply(server, device_class("atomic", spec=spec_with("first")), "first")
    second = device_class("atomic", spec=spec_with("second"))
    assert read(apply(server, second, "second")).spec == read(second).spec


def test_the_items_of_a_list_are_read_as_classes(server: ApiClient) -> None:
    sent = device_class("listed", spec=spec_with("listed"))
    apply(server, sent, "first")
    _, listed = server.call("GET", f"{CLASSES}?fieldSelector=metadata.name=listed")
    assert listed["kind"] == "DeviceClassList"
    (document,) = read_documents(json.dumps(listed))
    assert read(document.object).spec == read(sent).spec
    assert own_verdict(document.object, (1, 31)) == (True, frozenset())
