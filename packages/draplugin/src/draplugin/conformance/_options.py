"""Read the options of the conformance suite that describe the driver under test."""

from __future__ import annotations

import contextlib
import inspect
import json
import pkgutil
import sys
from collections.abc import Callable
from dataclasses import dataclass
from typing import Any

import pytest

from draplugin.driver._environment import NodeEnvironment

from .harness import DriverFactory


@dataclass(frozen=True, slots=True)
class DriverUnderTest:
    """A function that runs the driver, with the options for its hardware and its parameters."""

    make: DriverFactory
    hardware: Callable[[NodeEnvironment], object] | None
    parameters: dict[str, Any] | None

    def __call__(self, environment: NodeEnvironment) -> Any:
        """Return the context manager that runs the driver."""
        return self.make(environment)


def read(config: pytest.Config) -> DriverUnderTest:
    """Return the driver that the options name, or end the test run if they are wrong."""
    make = _imported(config, "--driver")
    if make is None:
        pytest.exit("the option --driver module:make is missing", pytest.ExitCode.USAGE_ERROR)
    hardware = _imported(config, "--driver-hardware")
    if hardware is not None and (not callable(hardware) or inspect.iscoroutinefunction(hardware)):
        message = "--driver-hardware must name a function that is not async"
        pytest.exit(message, pytest.ExitCode.USAGE_ERROR)
    return DriverUnderTest(make, hardware, _parameters(config))


def _imported(config: pytest.Config, option: str) -> Any:
    """Return the object that an option names as `module:attribute`, or None without the option."""
    name = config.getoption(option, default=None)
    if not name:
        return None
    if ":" not in name:
        raise ValueError(f"{option} {name}: the format is module:attribute")
    if str(config.invocation_params.dir) not in sys.path:
        sys.path.insert(0, str(config.invocation_params.dir))
    return pkgutil.resolve_name(name)


def _parameters(config: pytest.Config) -> dict[str, Any] | None:
    text = config.getoption("--driver-parameters", default=None)
    if not text:
        return None
    with contextlib.suppress(ValueError):
        if isinstance(parameters := json.loads(text), dict):
            return parameters
    message = """--driver-parameters must be a JSON object, such as '{"colour": "red"}'"""
    pytest.exit(message, pytest.ExitCode.USAGE_ERROR)
