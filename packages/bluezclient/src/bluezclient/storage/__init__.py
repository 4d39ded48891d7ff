"""Reads, watches and restores the bonds that bluetoothd stores on disk, without D-Bus.

Files are copied byte for byte, and parsed only to check them.
"""

from bluezclient.storage._bond import (
    AdapterFiles,
    Bond,
    read_adapter_files,
    read_bond,
    read_bonds,
)
from bluezclient.storage._invalid_bond import reason_to_refuse
from bluezclient.storage._kernel import has_bluetooth_sockets
from bluezclient.storage._keyfile import KeyFileError, parse_key_file, parse_number
from bluezclient.storage._restore import RestoreReport, restore
from bluezclient.storage._richer_bond import key_digests, richer_bond, same_digests, same_pairing
from bluezclient.storage._watch import BondSnapshot, watch_bonds

__all__ = [
    "AdapterFiles",
    "Bond",
    "BondSnapshot",
    "KeyFileError",
    "RestoreReport",
    "has_bluetooth_sockets",
    "key_digests",
    "parse_key_file",
    "parse_number",
    "read_adapter_files",
    "read_bond",
    "read_bonds",
    "reason_to_refuse",
    "restore",
    "richer_bond",
    "same_digests",
    "same_pairing",
    "watch_bonds",
]
