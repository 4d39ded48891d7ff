"""Convert a ResourceClaim to the Claim that a driver gets."""

from __future__ import annotations

from typing import Any

import pytest
from draplugin import Allocation, ClaimRef, OpaqueConfig, Refused, Taint, Toleration
from draplugin.api._codec import QuantityText
from draplugin.driver._claims import ambiguous_classes, check, from_object, with_class_requests
from draplugin.parameters import configs_for

from .builders import DRIVER, NODE, claim_object, ref


def opaque(value: Any, driver: str = DRIVER, source: str = "FromClaim", *requests: str) -> Any:
    block: dict[str, Any] = {"source": source, "opaque": {"driver": driver, "parameters": value}}
    return {**block, "requests": list(requests)} if requests else block


def test_a_driver_gets_only_its_own_devices_and_parameters() -> None:
    obj = claim_object(ref(), config=[opaque({"a": 1}), opaque({"b": 1}, "other.example.com")])
    obj["status"]["allocation"]["devices"]["results"].append(
        {"request": "x", "driver": "other.example.com", "pool": "p", "device": "d"}
    )
    claim = from_object(obj, DRIVER)
    assert claim.ref == ref()
    assert claim.allocations == (Allocation("cookie", DRIVER, NODE, "cookie-1"),)
    assert claim.configs == (OpaqueConfig("FromClaim", DRIVER, {"a": 1}),)
    assert claim.classes == {"cookie": "fortune"}


def test_all_fields_of_the_allocation_are_converted() -> None:
    toleration = {"key": "k", "operator": "Exists", "effect": "NoExecute", "tolerationSeconds": 30}
    obj = claim_object(
        ref(),
        request="big/small",
        shareID="s-1",
        adminAccess=True,
        tolerations=[toleration],
        consumedCapacity={"memory": "1Gi"},
    )
    (allocation,) = from_object(obj, DRIVER).allocations
    assert allocation == Allocation(
        "big/small",
        DRIVER,
        NODE,
        "cookie-1",
        share_id="s-1",
        admin_access=True,
        tolerations=(Toleration("k", "Exists", "", "NoExecute", 30),),
        consumed_capacity={"memory": QuantityText("1Gi")},
    )


def test_tolerations_that_the_scheduler_did_not_copy_are_those_of_the_request() -> None:
    """Kubernetes 1.33 and 1.34: https://github.com/kubernetes/kubernetes/issues/134434."""
    obj = claim_object(ref())
    (request,) = obj["spec"]["devices"]["requests"]
    request["exactly"]["tolerations"] = [{"key": "k", "operator": "Exists"}]
    (allocation,) = from_object(obj, DRIVER).allocations
    assert allocation.tolerations == (Toleration("k", "Exists"),)


def test_an_unknown_kind_of_configuration_is_refused() -> None:
    obj = claim_object(ref(), config=[{"source": "FromClaim", "typed": {"x": 1}}])
    with pytest.raises(Refused, match="unknown kind: typed"):
        from_object(obj, DRIVER)


def test_unknown_fields_are_ignored_and_wrong_types_are_refused() -> None:
    obj = claim_object(ref())
    obj["status"]["allocation"]["devices"]["newer"] = {"x": 1}
    assert from_object(obj, DRIVER).allocations == (Allocation("cookie", DRIVER, NODE, "cookie-1"),)
    obj["status"]["allocation"]["devices"]["results"] = "none"
    with pytest.raises(Refused, match=r"status\.allocation\.devices\.results: must be a list"):
        from_object(obj, DRIVER)


def mutated(**status: Any) -> dict[str, Any]:
    obj = claim_object(ref())
    obj["status"] = {**obj["status"], **status}
    return obj


@pytest.mark.parametrize(
    ("obj", "uid", "message"),
    [
        (mutated(), ref(2).uid, "it was replaced"),
        (mutated(allocation=None), ref().uid, "is not allocated"),
        (mutated(reservedFor=[]), ref().uid, "is not reserved for a pod"),
        (
            mutated(allocation={"devices": {"results": []}}),
            ref().uid,
            "has no device of driver fortune.example.com",
        ),
    ],
)
def test_a_replaced_or_deallocated_claim_is_refused(
    obj: dict[str, Any], uid: str, message: str
) -> None:
    with pytest.raises(Refused, match=message):
        check(from_object(obj, DRIVER), uid, DRIVER)


def test_an_allocated_and_reserved_claim_is_accepted() -> None:
    check(from_object(claim_object(ref()), DRIVER), ref().uid, DRIVER)


def two_classes(*config: Any) -> dict[str, Any]:
    obj = claim_object(ref(), config=config)
    obj["spec"]["devices"]["requests"] = [
        {"name": "a", "exactly": {"deviceClassName": "pad"}},
        {"name": "b", "firstAvailable": [{"name": "s", "deviceClassName": "remote"}]},
    ]
    return obj


def device_class(value: Any) -> dict[str, Any]:
    return {"spec": {"config": [{"opaque": {"driver": DRIVER, "parameters": value}}]}}


def test_class_parameters_without_requests_apply_to_the_requests_of_the_class() -> None:
    claim = from_object(two_classes(opaque(1, source="FromClass"), opaque(2)), DRIVER)
    assert ambiguous_classes(claim) == {"pad", "remote"}
    named = with_class_requests(claim, {"pad": device_class(9), "remote": device_class(1)})
    assert [c.parameters for c in configs_for(named, "a", DRIVER)] == [2]
    assert [c.parameters for c in configs_for(named, "b/s", DRIVER)] == [1, 2]


@pytest.mark.parametrize("changed", [{"pad": device_class(9)}, {}], ids=["edited", "deleted"])
def test_parameters_of_a_changed_class_apply_to_its_requests_only(changed: Any) -> None:
    blocks = (opaque(1, source="FromClass"), opaque(2, source="FromClass"))
    claim = from_object(two_classes(*blocks), DRIVER)
    named = with_class_requests(claim, {**changed, "remote": device_class(2)})
    assert [c.parameters for c in configs_for(named, "a", DRIVER)] == [1]
    assert [c.parameters for c in configs_for(named, "b/s", DRIVER)] == [2]


def test_a_claim_whose_classes_were_all_changed_is_refused() -> None:
    claim = from_object(two_classes(opaque(1, source="FromClass")), DRIVER)
    with pytest.raises(Refused, match="device classes pad, remote, but it was changed since"):
        with_class_requests(claim, {"pad": device_class(9)})


def second_choice(*config: Any) -> dict[str, Any]:
    obj = claim_object(ref(), config=config, request="a/remote")
    options = [{"name": name, "deviceClassName": name} for name in ("pad", "remote")]
    obj["spec"]["devices"]["requests"] = [{"name": "a", "firstAvailable": options}]
    return obj


@pytest.mark.parametrize(
    "obj",
    [
        claim_object(ref(), config=[opaque(1, source="FromClass")]),
        second_choice(opaque(1, source="FromClass")),
        two_classes(opaque(1, DRIVER, "FromClass", "a")),
        two_classes(opaque(1)),
    ],
    ids=["one class", "one class chosen", "requests named", "no class block"],
)
def test_classes_are_read_only_if_parameters_are_ambiguous(obj: dict[str, Any]) -> None:
    assert ambiguous_classes(from_object(obj, DRIVER)) == frozenset()


TAINT = Taint("example.com/asleep", "NoExecute", "yes")


@pytest.mark.parametrize(
    ("toleration", "tolerated"),
    [
        (Toleration("example.com/asleep", "Exists"), True),
        (Toleration("", "Exists"), True),
        (Toleration("", "Equal", "yes"), True),
        (Toleration("", "Equal", "no"), False),
        (Toleration("example.com/asleep", "Other", "yes"), False),
        (Toleration("example.com/asleep", "Equal", "yes"), True),
        (Toleration("example.com/asleep", "Equal", "no"), False),
        (Toleration("example.com/asleep", "Exists", effect="NoSchedule"), False),
        (Toleration("example.com/asleep", "Exists", effect="NoExecute"), True),
        (Toleration("other", "Exists"), False),
    ],
)
def test_tolerations_match_taints_as_in_the_scheduler(
    toleration: Toleration, tolerated: bool
) -> None:
    assert toleration.tolerates(TAINT) is tolerated


def test_a_reference_is_printed_as_namespace_and_name() -> None:
    assert str(ClaimRef("ns", "c", "u")) == "ns/c"
