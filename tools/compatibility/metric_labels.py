"""List the values of metric labels, which alerts and dashboards compare with.

An example is the item `label`, `bluetooth_actions_total{action}`, `SaveBond`. Most values are
scraped from the real exporter, after it has counted every action and observed the sample node. That
also records the form of addresses and of the names of claims. A label that repeats the reason of a
condition gets only a few values here, because the items of the kind `reason` list all reasons.
"""

from __future__ import annotations

import ast
import asyncio
import importlib
import inspect
from collections.abc import Iterator
from contextlib import suppress
from dataclasses import replace
from operator import attrgetter
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import get_args
from unittest import mock

import bluetooth_operator
import bluezclient
import draplugin
from bluetooth_operator.kinds.adapter import AdapterStatus
from bluetooth_operator.kinds.conditions import condition
from bluetooth_operator.kinds.liken_status import liken_reason
from bluetooth_operator.kinds.pairing_request import ListedDevice, PairingRequestStatus
from bluetooth_operator.kinds.peripheral import LastBattery, PeripheralStatus
from bluetooth_operator.kinds.reasons import Reason
from bluetooth_operator.kinds.resources import ADAPTERS, PAIRINGREQUESTS, PERIPHERALS
from bluetooth_operator.metrics.exporter import Metrics
from bluetooth_operator.plan import events
from bluetooth_operator.plan.actions import Action, IfAbandoned, NoAnswer, WriteStatus
from bluetooth_operator.plan.plan import plan
from bluetooth_operator.world import PairingFailure, WindowState, World
from draplugin.kube import ApiError, Conflict
from draplugin.parameters import ParameterError

from . import samples
from .listing import Item
from .values import KEYBOARD, PAD

# The buckets of a histogram may be tuned, and the version changes with each release.
_NOT_PROMISED = ("le", "version")


def label_values() -> set[Item]:
    """Return the values of the labels of all metrics, with and without `--liken-status`."""
    unscraped = {
        "draplugin_claim_refusals_total{reason}": _refusal_reasons(),
        "draplugin_publish_failures_total{cause}": _class_names(ApiError),
    }
    disconnects = map(liken_reason, set(bluezclient.Reason) - {bluezclient.Reason.CONNECTED})
    return {
        *_scraped(liken=False),
        *_scraped(liken=True),
        *(Item("label", name, value) for name, values in unscraped.items() for value in values),
        *(
            Item("liken-label", "bluetooth_disconnects_total{reason}", reason)
            for reason in disconnects
        ),
    }


def _scraped(*, liken: bool) -> Iterator[Item]:
    kind = "liken-label" if liken else "label"
    with TemporaryDirectory() as bonds:
        metrics = Metrics(Path(bonds), liken=liken)
        asyncio.run(_count_actions(metrics))
        for world in _worlds():
            metrics.observing(mock.Mock(return_value=world))()
            for sample in (
                sample for family in metrics.registry.collect() for sample in family.samples
            ):
                yield from (
                    Item(kind, f"{sample.name}{{{label}}}", str(value))
                    for label, value in sample.labels.items()
                    if label not in _NOT_PROMISED
                )


async def _count_actions(metrics: Metrics) -> None:
    """Make the metrics count every kind of action with every kind of failure.

    Status writes are also counted as successes.
    """
    # IfAbandoned counts as the action that it contains.
    for kind in set(get_args(Action)) - {IfAbandoned}:
        for error in (NoAnswer(), Conflict("changed"), OSError()):
            with suppress(type(error)):
                await metrics.executing(mock.AsyncMock(side_effect=error))(object.__new__(kind))
    for write in _status_writes():
        await metrics.executing(mock.AsyncMock())(write)


def _status_writes() -> Iterator[WriteStatus]:
    """Yield a status write for an Adapter, a Peripheral and a PairingRequest.

    Each write carries the Kubernetes Event whose reason is not also the reason of a condition.
    """
    metadata = mock.Mock()
    moved = AdapterStatus(node="attic")
    changes = events.adapter_events(AdapterStatus(node="den"), moved)
    yield WriteStatus(ADAPTERS, metadata, moved, tuple(changes))
    drained = PeripheralStatus(last_battery=LastBattery(percentage=5, low=True))
    changes = events.peripheral_events(PeripheralStatus(), drained)
    yield WriteStatus(PERIPHERALS, metadata, drained, tuple(changes))
    found = PairingRequestStatus(seen=(ListedDevice(kind="gamepad"),))
    changes = events.request_events(PairingRequestStatus(), found)
    yield WriteStatus(PAIRINGREQUESTS, metadata, found, tuple(changes))


def _worlds() -> Iterator[World]:
    """Yield the sample node's `World` after a failed pairing, a successful one, and an outage.

    In the outage, neither bluetoothd nor the relay is available.
    """
    world = samples.world()
    status = next(
        action.status
        for action in plan(world).actions
        if isinstance(action, WriteStatus) and isinstance(action.status, PeripheralStatus)
    )
    # The planned conditions are all true, so add a false condition and an unknown condition.
    others = (
        condition("BondStored", False, Reason.SAVING_BOND),
        condition("Connected", None, Reason.BLUETOOTH_UNAVAILABLE),
    )
    status = replace(status, conditions=(*status.conditions, *others))
    peripherals = {PAD: replace(world.objects.peripherals[PAD], status=status)}
    world = replace(world, cluster=replace(world.objects, peripherals=peripherals))
    failure = PairingFailure(Reason.PAIRING_REJECTED, "the device refused")
    for window in (WindowState(failure=failure), WindowState(paired=KEYBOARD)):
        yield replace(world, windows={"u": window})
    yield replace(world, bluez=bluezclient.State(), relay=None)


def _class_names(base: type[Exception]) -> Iterator[str]:
    yield base.__name__
    for subclass in base.__subclasses__():
        if subclass.__module__.startswith("draplugin."):
            yield from _class_names(subclass)


def _refusal_reasons() -> Iterator[str]:
    """Yield the reason of each `Refused(...)` in the source of draplugin and of the operator."""
    yield draplugin.Refused().reason
    yield ParameterError("inputs", "is not a list").reason
    for package in (draplugin, bluetooth_operator):
        folder = Path(inspect.getfile(package)).parent
        for path in folder.rglob("*.py"):
            if "Refused(" in (source := path.read_text()):
                module = ".".join(path.relative_to(folder.parent).with_suffix("").parts)
                yield from _reasons_in(source, module)


def _reasons_in(source: str, module: str) -> Iterator[str]:
    for call in ast.walk(ast.parse(source)):
        if isinstance(call, ast.Call) and ast.unparse(call.func) == "Refused":
            keywords = (keyword.value for keyword in call.keywords if keyword.arg == "reason")
            for reason in (*call.args[1:], *keywords):
                if isinstance(reason, ast.Constant):
                    yield str(reason.value)
                else:  # a name in the module, such as Reason.NO_EVENTS
                    yield str(attrgetter(ast.unparse(reason))(importlib.import_module(module)))
