"""The pytest options of the conformance suite.

pytest loads this module on every run if draplugin is installed. It is therefore outside of the
package `draplugin`, which would take time to import, and adds its options only if the conformance
suite is run: other plugins have an option `--driver` too.
"""

from __future__ import annotations

from typing import Any

SUITE = "draplugin.conformance"


def pytest_load_initial_conftests(early_config: Any, parser: Any, args: list[str]) -> None:  # noqa: ARG001 - pytest passes by name
    """Add the options if `draplugin.conformance` is among the arguments."""
    if not any(argument.partition("::")[0].startswith(SUITE) for argument in args):
        return
    group = parser.getgroup("draplugin", "conformance tests for DRA drivers")
    group.addoption(
        "--driver",
        metavar="MODULE:MAKE",
        help="async context manager `make(draplugin.NodeEnvironment)` that runs the driver",
    )
    group.addoption(
        "--driver-hardware",
        metavar="MODULE:FUNCTION",
        help="function that takes a draplugin.NodeEnvironment and returns the hardware's state",
    )
    group.addoption(
        "--driver-parameters",
        metavar="JSON",
        help="opaque parameters for the driver in each claim of the suite",
    )
    group.addoption(
        "--driver-kubeconfig",
        metavar="FILE",
        help=(
            "kubeconfig of a running API server to use, instead of starting the API server in"
            " KUBEBUILDER_ASSETS"
        ),
    )
