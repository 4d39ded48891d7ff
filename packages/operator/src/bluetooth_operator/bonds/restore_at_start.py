"""Writes the bonds from the Secrets to disk, before bluetoothd starts and reads them.

A new pod gets bluetoothd's settings, and the bonds of the radios that are plugged into its node or
were last seen there. The module also asks the kernel which radios are plugged in. If another radio
appears later, `plan.storage` decides when its bonds are loaded.
"""

from __future__ import annotations

import asyncio
import logging
from collections.abc import Awaitable, Callable, Iterable, Iterator, Sequence
from pathlib import Path
from typing import cast

from bluezclient import Address
from bluezclient.kernel import kernel_radios
from bluezclient.storage import Bond, has_bluetooth_sockets, restore
from draplugin.kube import SECRETS, Api, ApiError, Invalid, NotFound, Object
from uinputrelay import Health

from .. import names
from ..config import Config
from ..kinds.adapter import Adapter
from ..kinds.bond_secret import StoredBond
from ..kinds.json_conversion import MalformedObject, RawObject
from ..kinds.liken_takeover import is_unmigrated, unmigrated_message
from ..kinds.resources import ADAPTERS
from ..settings import files as settings
from .encryption import Keyring
from .identity import encrypt_identity
from .ledger_file import LedgerFile
from .preexisting_bonds import found_bonds

_log = logging.getLogger(__name__)

RETRY_EVERY = 5.0  # seconds
LONGEST_WAIT = 120.0  # seconds
KERNEL_MODULE = Path("/sys/module/bluetooth")
# bluetoothd's container waits for this file in the storage directory (deploy/base/operator.yaml).
RESTORED = "restored"


class UnmigratedError(Exception):
    """A radio of this node still belongs to liken's Go operator, whose driver has the same name."""


async def restore_in_pod(config: Config) -> None:
    """Write this node's bonds and settings to disk if the pod is new, and let bluetoothd start.

    The storage directory lasts as long as the pod. If only the operator's container has restarted,
    nothing is written: bluetoothd is already running and would not read new files.
    """
    restored = config.bluetooth / RESTORED
    if not restored.exists():
        bonds = await _read(config, _secrets_of_node, Health(config.health).report)
        # The settings are written first, because the bonds can fill the volume, and bluetoothd does
        # not start without its settings.
        settings.begin(config.bluetooth, config.settings)
        found_bonds(config.bluetooth)
        write_bonds(config.bluetooth, bonds, LedgerFile(config.bluetooth))
        restored.touch()


async def restore_all(config: Config) -> None:
    """Write the bonds of all radios in the cluster from their Secrets to disk.

    This is for a bluetoothd that the operator cannot restart. Bonds that are already on disk stay
    unchanged.
    """
    bonds = await _read(config, _all_secrets, lambda _: None)
    found_bonds(config.bluetooth)
    write_bonds(config.bluetooth, bonds, None)


async def _read(
    config: Config,
    secrets: Callable[[Api, Config], Awaitable[list[Object]]],
    report: Callable[[str], None],
) -> list[StoredBond]:
    """Return the bonds in the Secrets that `secrets` fetches, retrying until that succeeds.

    `report` is called with a message after each failed attempt. bluetoothd must not start before
    this returns: it reads the bonds only when it starts, and without them no controller works. The
    Secrets with the identity keys of the bonds' radios are also re-encrypted if they do not use the
    current encryption key.
    """
    _check_network()
    keyring = Keyring.read(config.bond_keys)
    async with await Api.connect(config.kubeconfig, manager=names.FIELD_MANAGER) as api:
        _log.info("reading the bonds from the Secrets in namespace %s", config.namespace)
        while True:
            try:
                bonds = list(stored_bonds(await secrets(api, config), keyring))
                for radio in {bond.adapter for bond in bonds}:
                    await encrypt_identity(api, config.namespace, keyring, radio)
                return bonds
            except UnmigratedError as error:
                wait = RETRY_EVERY
                report(str(error))
            except ApiError as error:
                wait = min(max(RETRY_EVERY, error.retry_after or 0), LONGEST_WAIT)
                _log.warning("cannot read the bonds; retrying in %.0f s: %s", wait, error)
                report(f"The bonds cannot be read, and bluetoothd needs them to start: {error}")
            await asyncio.sleep(wait)


def _check_network() -> None:
    """Log an error if the kernel supports Bluetooth, but this pod cannot open Bluetooth sockets."""
    if not has_bluetooth_sockets() and KERNEL_MODULE.exists():
        _log.error("the kernel has Bluetooth, but not for this pod: set hostNetwork: true in it")


async def _all_secrets(api: Api, config: Config) -> list[Object]:
    return await api.list(SECRETS, config.namespace, label_selector=names.ADAPTER_LABEL)


async def _secrets_of_node(api: Api, config: Config) -> list[Object]:
    """Return the bond Secrets of the radios that are plugged into this node or were last seen here.

    A radio that was last seen here may appear late, because it loads its firmware first. Raises
    UnmigratedError if an Adapter whose status names this node still belongs to liken's Go operator.
    """
    try:
        adapters = await api.list(ADAPTERS, field_selector=f"status.node={config.node}")
    except (Invalid, NotFound) as error:
        raise ApiError(f"{error}; apply deploy/crds.yaml of this version") from error
    last_seen = [Adapter.parse(cast("RawObject", raw)) for raw in adapters]
    for adapter in last_seen:
        if is_unmigrated(adapter):
            raise UnmigratedError(unmigrated_message(adapter.address))
    own = {adapter.address for adapter in last_seen} | plugged_in()
    radios = ",".join(radio.dashes for radio in sorted(own))
    selector = f"{names.ADAPTER_LABEL} in ({radios})"
    return await api.list(SECRETS, config.namespace, label_selector=selector) if radios else []


def plugged_in() -> frozenset[Address]:
    """Return the addresses of the radios that the kernel lists on this node."""
    return frozenset(addresses_by_radio_name().values())


def addresses_by_radio_name() -> dict[str, Address]:
    """Return the address of each radio that the kernel lists, by its kernel name, such as hci0.

    The result is empty if the kernel cannot be asked.
    """
    try:
        radios = kernel_radios(strict=True).values()
    except OSError as error:
        _log.debug("the kernel does not list its radios: %s", error)
        return {}
    return {radio.name: radio.address for radio in radios if radio.address}


def stored_bonds(secrets: Iterable[Object], keyring: Keyring) -> Iterator[StoredBond]:
    """Yield the decrypted bond in each Secret. A malformed Secret is logged and skipped.

    A Secret that cannot be decrypted gives a bond without files, whose `problem` says why.
    """
    for secret in secrets:
        try:
            yield keyring.parse(cast("RawObject", secret))
        except MalformedObject as error:
            _log.error("a bond is not restored: %s", error)


def write_bonds(
    root: Path, bonds: Sequence[StoredBond], ledger: LedgerFile | None, *, keep: bool = True
) -> None:
    """Write bonds into bluetoothd's storage directory, and record the written bonds in the ledger.

    With `keep`, a usable bond that is already on disk stays unchanged; otherwise it is overwritten.
    If `ledger` is None, nothing is recorded.
    """
    for adapter in sorted({bond.adapter for bond in bonds}):
        of_radio = [bond for bond in bonds if bond.adapter == adapter]
        written = _write_radio(root, adapter, of_radio, keep)
        if ledger is not None:
            ledger.write(
                ledger.value.with_restored(bond for bond in of_radio if bond.device in written)
            )


def _write_radio(
    root: Path, adapter: Address, stored: Iterable[StoredBond], keep: bool
) -> frozenset[Address]:
    """Write the bonds of one radio, log each result, and return the devices that were written."""
    readable = []
    for bond in stored:
        if bond.files or not bond.problem:
            readable.append(Bond(adapter, bond.device, bond.files))
        else:
            _report(logging.ERROR, bond.device, f"is not restored: {bond.problem}")
    report = restore(root, adapter, readable, prefer="disk" if keep else "bond")
    for address, problem in report.refused.items():
        _report(logging.ERROR, address, f"is not restored: {problem}")
    for address in sorted(report.written):
        _report(logging.INFO, address, "is restored")
    for address in sorted(report.kept):
        _report(logging.INFO, address, "stays as it is on disk")
    _log.info(
        "radio %s: %d bonds restored, %d kept as they are on disk, %d refused",
        adapter,
        len(report.written),
        len(report.kept),
        len(report.refused),
    )
    return report.written


def _report(level: int, device: Address, what: str) -> None:
    _log.log(level, "the bond of %s %s", device, what, extra={"peripheral": str(device)})
