"""The policy restricts the operator to the ResourceSlices of its own node and driver."""

from __future__ import annotations

from collections.abc import Iterator

import pytest

from harness.cluster.client import DRY_RUN, ApiClient, Object, check_error

from .conftest import VERSIONS

pytestmark = [pytest.mark.api, pytest.mark.quick]

OTHER_NODE = "the operator on node here can only write the slices of that node"
OTHER_DRIVER = "the operator can only write the slices of the driver bluetooth.liken.sh"
OTHER_POOL = "the pool of the slices of node here must be here"
OTHER_NAME = (
    "the slices of node here must be named here-bluetooth.liken.sh, here-bluetooth.liken.sh-2"
)
NO_NODE = "the token of this request has no node name"


def slices_path(version: str = "v1") -> str:
    return f"/apis/resource.k8s.io/{version}/resourceslices"


def resource_slice(
    node: str | None,
    driver: str = "bluetooth.liken.sh",
    name: str = "here-bluetooth.liken.sh-2",
    version: str = "v1",
    pool: str | None = None,
) -> Object:
    nodes: Object = {"allNodes": True} if node is None else {"nodeName": node}
    return {
        "apiVersion": f"resource.k8s.io/{version}",
        "kind": "ResourceSlice",
        "metadata": {"name": name},
        "spec": {
            "driver": driver,
            "pool": {"name": pool or node or "all", "generation": 1, "resourceSliceCount": 1},
            **nodes,
        },
    }


@pytest.fixture(scope="module")
def existing(client: ApiClient) -> Iterator[None]:
    """A slice of this node, of another node, of another driver on this node, and an old one."""
    existing_slices = [
        resource_slice("here", name="here-bluetooth.liken.sh"),
        resource_slice("there", name="there-bluetooth.liken.sh"),
        resource_slice("here", driver="liken.sh", name="here-liken.sh"),
        resource_slice("here", name="old"),
    ]
    for slice_ in existing_slices:
        client.create(slices_path(), slice_)
    yield
    for slice_ in existing_slices:
        client.delete(f"{slices_path()}/{slice_['metadata']['name']}")


@pytest.mark.parametrize(
    ("node", "driver", "error"),
    [
        ("here", "bluetooth.liken.sh", None),
        ("there", "bluetooth.liken.sh", OTHER_NODE),
        (None, "bluetooth.liken.sh", OTHER_NODE),
        ("here", "liken.sh", OTHER_DRIVER),
        ("here", "gpu.example.com", OTHER_DRIVER),
    ],
)
@pytest.mark.parametrize("version", VERSIONS)
def test_only_slices_of_the_own_node_and_driver_can_be_created(
    operator: ApiClient, version: str, node: str | None, driver: str, error: str | None
) -> None:
    new = resource_slice(node, driver, version=version)
    check_error(operator.call("POST", slices_path(version) + DRY_RUN, new).error, error)


@pytest.mark.parametrize(
    ("name", "pool", "error"),
    [
        ("here-bluetooth.liken.sh-12", "here", None),
        ("here-bluetooth.liken.sh-2", "there", OTHER_POOL),
        ("there-bluetooth.liken.sh", "here", OTHER_NAME),
        ("here-bluetooth.liken.sh-x", "here", OTHER_NAME),
        ("here", "here", OTHER_NAME),
    ],
)
def test_pool_and_name_of_a_slice_belong_to_the_node(
    operator: ApiClient, name: str, pool: str, error: str | None
) -> None:
    new = resource_slice("here", name=name, pool=pool)
    check_error(operator.call("POST", slices_path() + DRY_RUN, new).error, error)


@pytest.mark.usefixtures("existing")
@pytest.mark.parametrize(
    ("name", "change_error", "delete_error"),
    [
        ("here-bluetooth.liken.sh", None, None),
        ("there-bluetooth.liken.sh", OTHER_NODE, OTHER_NODE),
        ("here-liken.sh", OTHER_DRIVER, OTHER_DRIVER),
        ("old", OTHER_NAME, None),
    ],
)
def test_only_slices_of_the_own_node_and_driver_can_be_changed_and_deleted(
    operator: ApiClient, name: str, change_error: str | None, delete_error: str | None
) -> None:
    path = f"{slices_path()}/{name}"
    changed = operator.call("GET", path).body
    changed["metadata"]["labels"] = {"changed": "yes"}
    check_error(operator.call("PUT", path + DRY_RUN, changed).error, change_error)
    check_error(operator.call("DELETE", path + "?dryRun=All").error, delete_error)


@pytest.mark.usefixtures("existing")
def test_the_operator_cannot_delete_the_collection(operator: ApiClient) -> None:
    assert "cannot deletecollection" in str(operator.call("DELETE", slices_path() + DRY_RUN).error)


def test_a_token_without_a_node_cannot_write_slices(client: ApiClient) -> None:
    unbound = client.as_account("bluetooth-system", "bluetooth-operator")
    check_error(
        unbound.call("POST", slices_path() + DRY_RUN, resource_slice("here")).error, NO_NODE
    )


def test_the_policy_does_not_apply_to_other_users(client: ApiClient) -> None:
    assert client.call("POST", slices_path() + DRY_RUN, resource_slice("there")).error is None
    assert client.call("POST", slices_path() + DRY_RUN, resource_slice(None)).error is None
