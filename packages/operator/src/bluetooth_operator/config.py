"""The operator's settings: command-line options, some with a default from the environment."""

from __future__ import annotations

import argparse
import os
import re
from dataclasses import dataclass, fields
from pathlib import Path

MAX_PORT = 65535


@dataclass(frozen=True, kw_only=True)
class Config:
    """Names and paths. The kubelet's directories have the same path inside and outside the pod.

    The container of bluetoothd writes to the file `refused` why it does not start bluetoothd.
    `settings` has the entries of the ConfigMap bluetoothd.
    `plugins` and `registry` replace two directories in `kubelet`; their flags are deprecated.
    `restore`: write the bonds to disk first, see `bonds.restore`.
    `metrics_address` is the host and port at which metrics are served, None if they are off.
    """

    node: str
    namespace: str = "bluetooth-system"
    kubeconfig: Path | None = None
    bluetooth: Path = Path("/var/lib/bluetooth")
    bus: str | None = None
    refused: Path = Path("/run/dbus/refused")
    settings: Path = Path("/etc/bluetooth/user")
    relay: Path = Path("/run/bluetooth.liken.sh/relay.sock")
    cdi: Path = Path("/var/run/cdi")
    kubelet: Path = Path("/var/lib/kubelet")
    plugins: Path | None = None
    registry: Path | None = None
    health: Path = Path("/run/health")
    bond_keys: Path | None = None
    restore: bool = False
    metrics_address: tuple[str, int] | None = None
    liken_status: bool = False


def from_environment(name: str) -> str | None:
    """A variable of the environment. An empty one is unset, as templates write that.

    As the default of an option, argparse checks it with the option's `type`, but not `choices`.
    """
    return os.environ.get(name, "").strip() or None


def add_arguments(parser: argparse.ArgumentParser) -> None:
    """Add the options that both commands have: where Kubernetes and the bonds are."""
    parser.add_argument(
        "--node",
        type=_name,
        default=from_environment("NODE_NAME"),
        help="the name of this node (default: $NODE_NAME)",
    )
    parser.add_argument(
        "--namespace",
        type=_name,
        default=from_environment("POD_NAMESPACE") or Config.namespace,
        help="the namespace of the bond Secrets (default: $POD_NAMESPACE, else %(default)s)",
    )
    parser.add_argument(
        "--kubeconfig",
        type=Path,
        help="default: the pod's service account, else the kubeconfig that kubectl uses",
    )
    _add_path(parser, "--bluetooth", "the storage directory of bluetoothd")
    parser.add_argument(
        "--bond-keys",
        type=Path,
        default=from_environment("BOND_KEYS"),
        help="the file with the keys that encrypt the Secrets (default: $BOND_KEYS, else none)",
    )


def add_run_arguments(parser: argparse.ArgumentParser) -> None:
    """Add the options that only the running operator has."""
    parser.add_argument("--bus", help="D-Bus address of bluetoothd's bus (default: the system bus)")
    _add_path(parser, "--relay", "the socket of the relay")
    _add_path(parser, "--cdi", "the directory of the CDI files")
    _add_path(parser, "--kubelet", "the root directory of the kubelet, its option --root-dir")
    _add_path(parser, "--health", "if it exists, the directory of the files for probes")
    parser.add_argument(
        "--metrics-address",
        type=_address,
        metavar="HOST:PORT",
        default=from_environment("METRICS_ADDRESS"),
        help="serve metrics for Prometheus there (default: $METRICS_ADDRESS, else no metrics)",
    )
    parser.add_argument(
        "--liken-status",
        type=_boolean,
        nargs="?",
        const=True,
        metavar="true|false",
        default=from_environment("LIKEN_STATUS") or "false",
        help="write status and metrics as liken's Go operator does (default: $LIKEN_STATUS)",
    )


def _name(text: str) -> str:
    if text and not re.fullmatch("[a-z0-9]([a-z0-9.-]{0,251}[a-z0-9])?", text):
        raise argparse.ArgumentTypeError(f"{text!r} is not the name of a Kubernetes object")
    return text


def _boolean(text: str) -> bool:
    if text not in ("true", "false"):
        raise argparse.ArgumentTypeError(f"{text!r} is neither true nor false")
    return text == "true"


def _address(text: str) -> tuple[str, int]:
    """The host and the port. An IPv6 address may be in brackets; Kubernetes gives it without."""
    host, _, port = text.rpartition(":")
    if not host or not re.fullmatch("[0-9]{1,5}", port) or int(port) > MAX_PORT:
        raise argparse.ArgumentTypeError(f"{text!r} is not HOST:PORT, such as 127.0.0.1:9477")
    return host.removeprefix("[").removesuffix("]"), int(port)


def _add_path(parser: argparse.ArgumentParser, option: str, description: str) -> None:
    default: Path = getattr(Config, option.removeprefix("--"))
    parser.add_argument(
        option, type=Path, default=default, help=f"{description} (default: %(default)s)"
    )


def from_arguments(parsed: argparse.Namespace) -> Config:
    """The settings from parsed options. Raises ValueError if a required one is missing."""
    if not parsed.node:
        raise ValueError("--node is required: the name of the node that the operator runs on")
    names = {item.name for item in fields(Config)}
    return Config(**{name: value for name, value in vars(parsed).items() if name in names})
