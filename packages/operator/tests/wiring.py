"""Creates parts of the operator for tests. An argument that a test leaves out does nothing."""

from pathlib import Path
from unittest.mock import AsyncMock

from bluetooth_operator.act.action_handler import ActionHandler
from bluetooth_operator.act.kubelet.health_stream import HealthReports
from bluetooth_operator.act.kubelet.prepare import ControllerHandler
from bluetooth_operator.bonds.encryption import NO_KEYS
from bluetooth_operator.metrics.exporter import Metrics

NOWHERE = Path("/nonexistent")


def ignore(*_):
    pass


def controller_handler(observe, changed=ignore, cdi=NOWHERE, warn=None, recorded=lambda _: ()):
    health = HealthReports("node-1")
    return ControllerHandler(observe, changed, cdi, warn or AsyncMock(), health, recorded)


def action_handler(*clients, keyring=NO_KEYS, le_commands=None):
    """`clients` are the arguments up to the namespace."""
    return ActionHandler(*clients, keyring, NOWHERE, le_commands or AsyncMock())


def new_metrics(bluetooth=NOWHERE, *, liken=False):
    return Metrics(bluetooth, liken=liken)
