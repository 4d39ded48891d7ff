"""The schemas for editors accept and refuse what the cluster does."""

import json

import pytest
from jsonschema import Draft7Validator

from tools import manifests, schemas
from tools.manifests import SAMPLES

from .test_parameters_policy import CASES, KINDS, collection_and_object, config


def is_valid(item):
    name = "claim" if item["kind"] in KINDS else item["kind"].lower()
    schema = json.loads((schemas.FOLDER / f"{name}.json").read_text())
    return Draft7Validator(schema).is_valid(item)


def test_the_schemas_are_up_to_date():
    found = {path.name: path.read_text() for path in schemas.FOLDER.iterdir()}
    assert found == schemas.files(), "run ./dev nox -s reference"


@pytest.mark.parametrize("kind", KINDS)
def test_parameters_are_valid_where_the_admission_policy_accepts_them(kind):
    def accepts(value, driver="bluetooth.liken.sh"):
        return is_valid(collection_and_object("v1", kind, config(value, driver))[1])

    assert {name for name, (value, _) in CASES.items() if accepts(value)} == {
        name for name, (_, error) in CASES.items() if error is None
    }
    assert accepts({"anything": 1}, "gpu.example.com")


def test_the_sample_of_a_request_is_valid_and_a_misspelt_field_is_not():
    (request,) = manifests.documents(SAMPLES / "pairing/pairingrequest.yaml")
    assert is_valid(request)
    assert not is_valid({**request, "spec": {**request["spec"], "windowSecs": 60}})
    assert not is_valid({**request, "spec": {**request["spec"], "windowSeconds": 5}})


def test_the_objects_that_an_operator_has_written_are_valid():
    recorded = "packages/kubectl-bluetooth/tests/kubectl_plugin/recorded/objects.jsonl"
    objects = map(json.loads, (SAMPLES.parents[1] / recorded).read_text().splitlines())
    assert [item["metadata"]["name"] for item in objects if not is_valid(item)] == []
