"""Worlds in which bluetoothd, the Secret and the ledger have the same key or different ones."""

from dataclasses import replace

from bluetooth_operator.kinds.ledger import Ledger, PairingRecord, StoredPairing, digests, receipt
from bluetooth_operator.kinds.metadata import Version
from bluetooth_operator.world import WindowState
from bluezclient import Address

from .conftest import PAD, RADIO

OTHER_RADIO, PRIVATE = Address("11:22:33:44:55:66"), Address("4A:00:00:00:00:01")
TICKET = PairingRecord("uid-pad", "games", 7, over=5)


def files(digit):
    general = b"[General]\nSupportedTechnologies=BR/EDR;\n"
    return {"info": general + b"[LinkKey]\nKey=%s\nType=4\n" % (digit.encode() * 32)}


ON_DISK, ANOTHER, A_THIRD = map(files, "123")


def world_with(
    build,
    *,
    secret=None,
    shared=None,
    pairing_record=None,
    ticket_for=(RADIO, PAD),
    peripheral=None,
    request=None,
    unread=False,
    window=None,
    deleting=False,
    receipts=None,
    held=False,
    **changes,
):
    """bluetoothd has the key ON_DISK. `peripheral` is the radio of the Peripheral.

    By default a Secret has another key and the number 5, and a ticket has the number 7. The Lease
    has the receipt of the `shared` key, or of the files in `receipts`. `held`: True if a Secret holds
    the key, and "discarded" if one did.
    """
    item = build.peripheral_object(deleting)
    item["metadata"]["labels"] = (
        {"bluetooth.liken.sh/adapter": peripheral.dashes} if peripheral else {}
    )
    cluster = build.cluster(
        peripherals=[] if peripheral is None else [item],
        bonds=[] if secret is None else [replace(build.stored(files=ANOTHER, pairing=5), **secret)],
        requests=[]
        if request is None
        else [build.request_object(PAD.colons, **{"phase": "Open"} | request)],
    )
    ledger = Ledger(
        {} if shared is None else {(RADIO, PAD): StoredPairing(digests(shared[0]), shared[1])},
        {} if pairing_record is None else {ticket_for: replace(TICKET, **pairing_record)},
    )
    key, listed = (RADIO, PAD), [shared[0]] if shared and receipts is None else receipts or []
    name = receipt(key, digests(ON_DISK), is_held=True)
    secret = replace(build.stored(files=ON_DISK), held=name, version=Version("uid-held", "6"))
    cluster = replace(cluster, held=(secret,) * (held is True))
    return build.world(
        receipts=frozenset([receipt(key, digests(it)) for it in listed] + [name] * bool(held)),
        **{"device": build.pad()} | changes,
        cluster=replace(cluster, unread=frozenset([PAD] if unread else [])),
        ledger=ledger,
        bond_files={} if changes.get("device", True) is None else {key: ON_DISK},
        windows={"uid-pad": WindowState(**window)} if window else {},
    )


ELSEWHERE, THEIRS = {"adapter": OTHER_RADIO}, {"namespace": "theirs"}
