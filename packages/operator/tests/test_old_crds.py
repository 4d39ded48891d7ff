"""`doctor` notices CRDs that lack a field of this operator."""

from pathlib import Path

import pytest
import yaml
from bluetooth_operator.doctor import checks, schemas
from bluetooth_operator.doctor.facts import Cluster, Facts
from bluetooth_operator.kinds.resources import ADAPTERS, PAIRINGREQUESTS, PERIPHERALS

pytestmark = pytest.mark.repository
CRDS = Path(__file__).parent / "../../../deploy/crds"


def crd_without(resource, path=""):
    crd = yaml.safe_load((CRDS / f"{resource.plural}.yaml").read_text())
    schema = crd["spec"]["versions"][0]["schema"]["openAPIV3Schema"]
    *parents, last = path.split(".")
    for name in parents:
        schema = schema["properties"][name]
        schema = schema.get("items", schema)
    schema["properties"].pop(last, None)
    return crd


@pytest.mark.parametrize(
    "resource", [ADAPTERS, PERIPHERALS, PAIRINGREQUESTS], ids=lambda it: it.kind
)
def test_the_crds_of_this_release_lack_nothing(resource):
    assert list(schemas.missing_fields(resource, crd_without(resource))) == []


@pytest.mark.parametrize(
    ("resource", "path"),
    [
        (ADAPTERS, "status.alias"),
        (ADAPTERS, "spec.unused"),
        (PERIPHERALS, "status.lastBattery.low"),
        (PAIRINGREQUESTS, "status.seen.usedOn"),
    ],
)
def test_a_missing_field_is_a_problem_with_the_command_that_adds_it(resource, path):
    missing = tuple(schemas.missing_fields(resource, crd_without(resource, path)))
    assert missing == (f"{resource.kind}.{path}",)
    cluster = Cluster(version=(1, 37), node={}, missing_fields=missing)
    (finding,) = checks.crds(Facts(node="desk", cluster=cluster))
    assert finding.status == "problem"
    assert "The CRDs are older than the operator" in finding.text
    assert finding.command.endswith("-f deploy/crds.yaml")


@pytest.mark.parametrize(("missing", "status"), [((), "ok"), (None, "not visible here")])
def test_crds_that_cannot_be_read_do_not_count_as_new(missing, status):
    cluster = Cluster(version=(1, 37), node={}, missing_fields=missing)
    assert [it.status for it in checks.crds(Facts(node="desk", cluster=cluster))] == [status]
