"""Claims with several classes, as schedulers before Kubernetes 1.35 allocate them.

The allocation then does not say to which requests the parameters of a class apply.
"""

from __future__ import annotations

from collections.abc import AsyncIterator

import pytest
from bluetooth_operator import names
from draplugin.kube import DEVICECLASSES, Object
from draplugin.testing._kubelet import PrepareFailed

from .conftest import System
from .test_operator import ALL, delivered, pair, prepare

pytestmark = pytest.mark.api

# Class -> the `inputs` of its parameters.
CLASSES = {"pads": "joystick", "remotes": "key"}
REQUESTS = [
    {"name": "controller", "exactly": {"deviceClassName": "pads"}},
    {"name": "other", "exactly": {"deviceClassName": "remotes"}},
]


def parameters(inputs: str) -> Object:
    return {"opaque": {"driver": names.DRIVER, "parameters": {"inputs": [inputs]}}}


@pytest.fixture
async def paired(system: System) -> AsyncIterator[System]:
    """The system with a paired gamepad, and with both classes."""
    for name, inputs in CLASSES.items():
        body = {"metadata": {"name": name}, "spec": {"config": [parameters(inputs)]}}
        await system.api.apply(DEVICECLASSES, body)
    system.start()
    await pair(system)
    yield system
    for name in CLASSES:
        await system.api.delete(DEVICECLASSES, name)


async def prepare_after_deleting(system: System, *deleted: str) -> None:
    for name in deleted:
        await system.api.delete(DEVICECLASSES, name)
    of_classes = [parameters(inputs) for inputs in CLASSES.values()]
    await prepare(system, devices={"requests": REQUESTS}, of_classes=of_classes)


async def test_the_parameters_of_a_deleted_class_apply_to_its_own_request(paired: System) -> None:
    """With those of the other class the gamepad would be refused, because it has no key."""
    await prepare_after_deleting(paired, "pads")
    await delivered(paired, ALL)


async def test_a_claim_is_refused_if_its_parameters_could_be_those_of_two_deleted_classes(
    paired: System,
) -> None:
    with pytest.raises(PrepareFailed, match="device classes pads, remotes, but it was changed"):
        await prepare_after_deleting(paired, "pads", "remotes")
