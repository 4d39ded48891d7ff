"""What the operator assumes about a write with a precondition, on the API server and its model."""

from __future__ import annotations

import pytest
from bluetooth_operator.kinds.metadata import Version, version_precondition
from bluetooth_operator.kinds.resources import ADAPTERS
from draplugin.kube import SECRETS, Api, ApiError, Conflict

from harness.scenario.system import NAMESPACE

from ..simulation.network import Connection, Network
from ..simulation.server import Server
from .conftest import RADIO, System

pytestmark = [pytest.mark.api, pytest.mark.quick]

# What has become of the object, the precondition, and whether the write is accepted.
WRITES = {
    "absent, create": ("deleted", None, True),
    "present, create": ("unchanged", None, False),
    "unchanged, update": ("unchanged", "read", True),
    "changed, update": ("changed", "read", False),
    "deleted, update": ("deleted", "read", False),
    "created again, update": ("replaced", "read", False),
}


@pytest.mark.parametrize("resource", [SECRETS, ADAPTERS], ids=["Secret", "Adapter"])
async def test_an_apply_changes_only_the_version_that_was_read(system: System, resource) -> None:
    namespace = NAMESPACE if resource is SECRETS else None

    async def is_accepted(api: Api, fate: str, over: str | None) -> bool:
        async def write(text: str, **more: str) -> dict:
            metadata = {"name": RADIO.dashes, "labels": {"a": text}, **more}
            place = {"namespace": namespace} if namespace else {}
            return await api.apply(resource, {"metadata": metadata | place})

        read = (await write("first"))["metadata"]
        if fate in ("deleted", "replaced"):
            await api.delete(resource, RADIO.dashes, namespace)
        if fate in ("changed", "replaced"):
            await write("second")
        try:
            await write(
                "third",
                **version_precondition(over and Version(read["uid"], read["resourceVersion"])),
            )
        except ApiError as error:
            return not isinstance(error, Conflict) and error
        finally:
            await api.delete(resource, RADIO.dashes, namespace)
        return True

    for api in (system.api, Api(Connection(Network(Server())))):
        results = {name: await is_accepted(api, *row[:2]) for name, row in WRITES.items()}
        assert results == {name: row[2] for name, row in WRITES.items()}
