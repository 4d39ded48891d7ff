"""Compare what draplugin and a real API server can decode, field by field.

The fields come from the server's OpenAPI documents, so a field that a new release adds is tested
without a change here.
"""

import json
import os
import random

import pytest
from draplugin.api._reading import KINDS
from draplugin.cel import NEWEST
from draplugin.explain._lint import Context, lint
from draplugin.explain._workloads import POD_SPECS
from draplugin.validation import validate
from draplugin.validation._workloads import value_errors

from . import fields
from .fields import ITEM, KEY, QUANTITIES, TIMES, nested, with_field
from .test_decoding import EMPTY_VALUES
from .test_objects_oracle import release, served_versions, server

__all__ = ["release", "server"]
pytestmark = [pytest.mark.api, pytest.mark.timeout(600)]
VERSIONS = ("v1", "v1beta2", "v1beta1")
COLLECTIONS = {
    "DeviceClass": "deviceclasses",
    "ResourceClaim": "namespaces/default/resourceclaims",
    "ResourceClaimTemplate": "namespaces/default/resourceclaimtemplates",
    "ResourceSlice": "resourceslices",
}
WORKLOADS = {
    "v1": ("Pod",),
    "apps/v1": ("Deployment", "DaemonSet", "StatefulSet", "ReplicaSet"),
    "batch/v1": ("Job", "CronJob"),
}
SAMPLES = {"Time": ("2026-01-02T15:04:05Z", "1Gi"), "Quantity": ("1Gi", "1GB")}


def prefix(api_version):
    return f"/{'apis' if '/' in api_version else 'api'}/{api_version}"


def fields_by_kind(server, api_version, kinds):
    schemas = server.call("GET", f"/openapi/v3{prefix(api_version)}")[1]["components"]["schemas"]
    by_kind = {name.rpartition(".")[2]: it for name, it in schemas.items() if "k8s.api." in name}
    return {kind: dict(fields.served_fields(schemas, by_kind[kind])) for kind in kinds}


def server_verdict(server, obj):
    collection = COLLECTIONS.get(obj["kind"], f"namespaces/default/{obj['kind'].lower()}s")
    url = f"{prefix(obj['apiVersion'])}/{collection}?dryRun=All&fieldValidation=Strict"
    # Like kubectl, this sends letters outside of ASCII without escapes.
    message = server.call("POST", url, json.dumps(obj, ensure_ascii=False))[1].get("message", "")
    if "cannot be handled as" not in message:
        return set()
    return {"UnknownField" if "strict decoding error" in message else "WrongType"}


def own_verdict(causes):
    return {cause.reason for cause in causes} & {"UnknownField", "WrongType"}


def differences(server, release, objects):
    verdicts = (
        (obj, own_verdict(validate(obj, release).causes), server_verdict(server, obj))
        for obj in objects
    )
    return [found for found in verdicts if found[1] != found[2]]


@pytest.fixture(scope="module")
def served(server, release):
    versions = served_versions(release)
    return {it: fields_by_kind(server, f"resource.k8s.io/{it}", COLLECTIONS) for it in versions}


@pytest.mark.parametrize("kind", COLLECTIONS)
@pytest.mark.parametrize("version", VERSIONS)
def test_every_field_of_any_version_is_decoded_as_by_the_server(
    server, release, served, version, kind
):
    known = served[version][kind]
    paths = {*fields.own_fields(KINDS[kind]), *(it for by in served.values() for it in by[kind])}
    objects = [
        with_field(version, kind, path, value)
        for path in sorted(paths - {(), ("kind",), ("apiVersion",)}, key=str)
        # Below an unknown field, all paths have the same verdict.
        if path[:-1] in known
        for value in (("x", {}, *SAMPLES.get(known[path], ())) if path in known else (None,))
    ]
    assert len(objects) > 50
    assert differences(server, release, objects) == []


@pytest.mark.parametrize(
    ("path", "recorded", "letters"),
    [
        (("spec", "devices", ITEM, "taints", ITEM, "timeAdded"), TIMES, "0123469-+:.,TZ "),
        (("spec", "devices", ITEM, "capacity", KEY, "value"), QUANTITIES, "019.+-eEiKkmnG \n"),
    ],
    ids=["times", "quantities"],
)
def test_texts_are_decoded_as_by_the_server(server, release, path, recorded, letters):
    def slice_with(value):
        return with_field("v1", "ResourceSlice", path, value)

    assert {it: not server_verdict(server, slice_with(it)) for it in recorded} == recorded
    seed = int(os.environ.get("DRAPLUGIN_SEED", "20270102"))
    rng = random.Random(seed)
    texts = set()
    for text in rng.choices([it for it in recorded if recorded[it] and type(it) is str], k=500):
        start = rng.randrange(len(text))
        inserted = "".join(rng.choices(letters, k=rng.choice((0, 1, 1, 2))))
        texts.add(text[:start] + inserted + text[start + rng.choice((0, 1, 1, 2)) :])
    assert differences(server, release, map(slice_with, sorted(texts))) == [], f"seed {seed}"


def test_server_gives_recorded_verdicts_for_empty_values(server, release):
    for obj, causes, since in EMPTY_VALUES:
        if obj["apiVersion"].rpartition("/")[2] not in served_versions(release):
            continue
        result = server.create(obj)
        expected = causes if release >= since else set()
        assert result.accepted == (not expected), obj
        # Kubernetes 1.34 also reports the fields that the unwanted exact request lacks.
        found = {it for it in result.causes if release >= NEWEST or ".exactly." not in it[0]}
        assert found == expected, obj


@pytest.mark.parametrize("api_version", WORKLOADS)
def test_every_time_and_quantity_of_a_workload_is_decoded_as_by_the_server(
    server, release, api_version
):
    for kind, known in fields_by_kind(server, api_version, WORKLOADS[api_version]).items():
        claims = nested((*POD_SPECS[kind], "resourceClaims", ITEM), {"name": "a"})
        # A wrong namespace ends the request after decoding. Otherwise the server would wait for the
        # service account of each valid pod.
        base = {"apiVersion": api_version, "kind": kind, "metadata": {"namespace": "b"}, **claims}
        for path, name in known.items():
            for value in SAMPLES.get(name, ()):
                obj = merged(nested(path, value), base)
                errors = lint(obj, Context(release)).errors
                assert own_verdict(errors) == server_verdict(server, obj), obj
        others = [path for path, name in known.items() if name not in SAMPLES]
        assert [path for path in others if any(value_errors(nested(path, "x")))] == []


def merged(first, second):
    if not (isinstance(first, dict) and isinstance(second, dict)):
        return second
    return {**first, **{name: merged(first.get(name), it) for name, it in second.items()}}
