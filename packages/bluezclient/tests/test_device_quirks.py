"""Problems that users have reported and that no other test file covers.

Numbers without a repository are threads of bluez/bluez.
"""

from __future__ import annotations

import asyncio
from pathlib import Path

import pytest
from bluezclient import (
    Address,
    Client,
    DeviceInitiatesConnection,
    DeviceUnreachable,
    Reason,
    host_problems,
    is_benign,
)
from bluezclient._properties import DEVICE, INPUT
from bluezclient.storage import Bond, read_bond, restore, watch_bonds
from bluezclient.testing import FakeBluez

from .conftest import ADAPTER, PAD
from .test_storage import KEY, PAD_CACHE, PAD_INFO, REMOTE, REMOTE_INFO, bond, modes, place

WITHOUT_KEY = PAD_INFO.partition("[LinkKey]")[0]
DUALSHOCK3 = PAD_INFO.partition("[LinkKey]")[0].replace(
    "Trusted=true", "Trusted=true\nCablePairing=true"
)


# -- the second connection has no event node (#777, #771) ----------------------------------------


@pytest.mark.looptime
async def test_a_second_connection_is_reported_like_the_first(
    client: Client, fake_bluez: FakeBluez, hci0: str
) -> None:
    """Only the kernel knows the event nodes; no property of bluetoothd shows them."""
    pad = fake_bluez.add_device(hci0, PAD, Class=0x002508)
    reported = []
    for _ in range(2):
        fake_bluez.connect_device(pad)
        state = await client.until(lambda s: pad in s.devices and s.devices[pad].connected, 1)
        reported.append((state.links[(ADAPTER, PAD)].reason, dict(state.devices[pad].extra)))
        fake_bluez.disconnect_device(pad)
        await client.until(lambda s: not s.devices[pad].connected, 1)
    assert reported == [(Reason.CONNECTED, {})] * 2


# -- host and device connect at once (#1765, gnome-bluetooth-quick-connect #22) --------------------


@pytest.mark.looptime
@pytest.mark.parametrize("mode", ["device", "none"])
async def test_the_client_does_not_connect_a_device_that_reconnects_by_itself(
    client: Client, fake_bluez: FakeBluez, hci0: str, mode: str
) -> None:
    pad = fake_bluez.add_device(hci0, PAD)
    fake_bluez.announce(pad, {INPUT: {"ReconnectMode": mode}})
    await client.until(lambda s: pad in s.devices and s.devices[pad].reconnect_mode == mode, 1)
    with pytest.raises(DeviceInitiatesConnection, match="when its button is pressed"):
        await client.connect(PAD)
    for _ in range(3):
        fake_bluez.connect_device(pad)
        fake_bluez.disconnect_device(pad)
        await asyncio.sleep(5)
    assert "Connect" not in [call.member for call in fake_bluez.calls]


# -- "Host is down" for a gamepad that sleeps (#319, #1259) ------------------------------------


@pytest.mark.looptime
@pytest.mark.parametrize(
    "text", ["Host is down", "br-connection-create-socket", "br-connection-page-timeout"]
)
async def test_host_is_down_means_that_the_device_does_not_answer(
    client: Client, fake_bluez: FakeBluez, hci0: str, text: str
) -> None:
    pad = fake_bluez.add_device(hci0, PAD)
    await client.until(lambda s: pad in s.devices, 1)
    fake_bluez.fail_next("Connect", "Failed", text)
    with pytest.raises(DeviceUnreachable) as caught:
        await client.connect(PAD)
    assert (caught.value.name, caught.value.text) == ("org.bluez.Error.Failed", text)
    link = client.state.links[(ADAPTER, PAD)]
    assert (link.reason, link.flapping) == (Reason.NEVER_CONNECTED, False)
    assert is_benign(link.reason)


# -- keys lost after a restart (#875, #1827, #686) --------------------------------------------------


@pytest.mark.looptime
async def test_rejected_restores_returns_the_devices_that_are_not_bonded(
    client: Client, fake_bluez: FakeBluez, hci0: str
) -> None:
    late, never, absent = Address("C4:00:00:00:00:01"), REMOTE, Address("C4:00:00:00:00:02")
    fake_bluez.add_device(hci0, PAD)
    fake_bluez.add_device(hci0, late, Paired=False, Bonded=False)
    fake_bluez.add_device(hci0, never, Paired=False, Bonded=False)
    began = asyncio.get_running_loop().time()
    rejected = asyncio.ensure_future(
        client.rejected_restores(ADAPTER, [PAD, late, never, absent], deadline=10)
    )
    await asyncio.sleep(5)
    fake_bluez.change(f"{hci0}/{late.path_segment}", DEVICE, Bonded=True, Paired=True)
    assert await rejected == {never, absent}
    assert asyncio.get_running_loop().time() - began == 10


@pytest.mark.looptime
async def test_rejected_restores_returns_at_once_if_all_are_bonded(
    client: Client, fake_bluez: FakeBluez, hci0: str
) -> None:
    fake_bluez.add_device(hci0, PAD)
    began = asyncio.get_running_loop().time()
    assert await client.rejected_restores(ADAPTER, [PAD]) == frozenset()
    assert asyncio.get_running_loop().time() - began < 1


@pytest.mark.looptime
async def test_a_bond_that_has_lost_its_keys_is_not_reported(
    tmp_path: Path,
) -> None:
    """bluetoothd replaces the restored `info` by one without keys."""
    restore(tmp_path, ADAPTER, [bond(PAD_INFO, PAD_CACHE), bond(REMOTE_INFO, device=REMOTE)])
    reported: list[Bond] = []

    async def follow() -> None:
        snapshots = watch_bonds(tmp_path, ADAPTER, bonded=lambda _: True, quiet=0.05, max_wait=0.2)
        while True:
            reported.append((await anext(snapshots)).bond)

    info = tmp_path / ADAPTER.colons / PAD.colons / "info"
    info.with_name("info.AB12CD").write_text(WITHOUT_KEY)
    info.with_name("info.AB12CD").rename(info)
    following = asyncio.ensure_future(follow())
    await asyncio.sleep(0.5)
    following.cancel()
    await asyncio.wait({following})
    assert [restored.device for restored in reported] == [REMOTE]


# -- connected, and no event node: uhid is missing (#606) ------------------------------------------

UHID = Path("/dev/null")


@pytest.mark.parametrize(
    ("uhid", "reasons"),
    [
        pytest.param("/dev/null", [], id="a character device"),
        pytest.param("/nonexistent/uhid", ["NoUserspaceHID"], id="missing"),
        pytest.param("/tmp", ["NoUserspaceHID"], id="a directory made by a wrong mount"),
    ],
)
def test_a_host_without_uhid_is_reported(tmp_path: Path, uhid: str, reasons: list[str]) -> None:
    found = host_problems((5, 87), uhid=Path(uhid), input_conf=tmp_path / "none")
    assert [problem.reason for problem in found] == reasons


# -- the DualShock 3 is refused by ClassicBondedOnly (#688, #696, #1165, #673) ---------------------


@pytest.mark.looptime
async def test_a_dualshock_3_paired_by_cable_counts_as_bonded(
    client: Client, fake_bluez: FakeBluez, hci0: str
) -> None:
    """It has no keys, so `Paired` and `Bonded` are never true for it (5.83)."""
    pad = fake_bluez.add_device(
        hci0, PAD, Paired=False, Bonded=False, Trusted=False, CablePairing=True, Class=0x000508
    )
    state = await client.until(lambda s: pad in s.devices, 1)
    assert state.links[(ADAPTER, PAD)].reason is Reason.NEVER_CONNECTED
    await client.set_trusted(PAD, True)
    assert await client.rejected_restores(ADAPTER, [PAD]) == frozenset()
    fake_bluez.connect_device(pad)
    fake_bluez.disconnect_device(pad, "Timeout")
    await client.until(lambda s: s.links[(ADAPTER, PAD)].reason is Reason.ASLEEP, 1)
    assert client.state.devices[pad].trusted


def test_the_bond_of_a_dualshock_3_is_restored_without_a_key(tmp_path: Path) -> None:
    restored = bond(DUALSHOCK3, PAD_CACHE)
    assert (restored.complete, restored.usable, restored.key_groups) == (True, True, frozenset())
    assert bond(DUALSHOCK3).missing == ("ServiceRecords",)
    assert not bond(DUALSHOCK3.replace("CablePairing=true", "CablePairing=false")).usable
    report = restore(tmp_path, ADAPTER, [restored])
    assert report.written == {PAD}
    assert not report.refused
    assert read_bond(tmp_path, ADAPTER, PAD) == restored
    assert restore(tmp_path, ADAPTER, [bond(PAD_INFO)]).kept == {PAD}


ON_BY_DEFAULT, OFF_BY_DEFAULT, UNKNOWN_VERSION = (5, 71), (5, 70), None


@pytest.mark.parametrize(
    ("conf", "bluez", "reasons"),
    [
        pytest.param(None, ON_BY_DEFAULT, [], id="on by default"),
        pytest.param("", ON_BY_DEFAULT, [], id="an empty file"),
        pytest.param(None, OFF_BY_DEFAULT, ["UnbondedDevicesAccepted"], id="off by default"),
        pytest.param(None, UNKNOWN_VERSION, ["UnbondedDevicesAccepted"], id="an unknown version"),
        pytest.param("[General]\nClassicBondedOnly=true\n", OFF_BY_DEFAULT, [], id="on"),
        pytest.param("[General]\nClassicBondedOnly=1\n", UNKNOWN_VERSION, [], id="on by number"),
        pytest.param(
            "[General]\nClassicBondedOnly=false\n", ON_BY_DEFAULT, ["UnbondedDevicesAccepted"]
        ),
        pytest.param("[General]\n#ClassicBondedOnly=false\n", ON_BY_DEFAULT, [], id="a comment"),
        pytest.param(
            "[Other]\nClassicBondedOnly=true\n", OFF_BY_DEFAULT, ["UnbondedDevicesAccepted"]
        ),
        pytest.param(
            "[General]\nClassicBondedOnly=True\n", ON_BY_DEFAULT, ["UnbondedDevicesAccepted"]
        ),
        pytest.param(
            "[General]\nClassicBondedOnly=yes\n", ON_BY_DEFAULT, ["UnbondedDevicesAccepted"]
        ),
        pytest.param("ClassicBondedOnly=true\n", ON_BY_DEFAULT, ["InputConfUnreadable"]),
    ],
)
def test_a_host_that_accepts_unbonded_devices_is_reported(
    tmp_path: Path, conf: str | None, bluez: tuple[int, int] | None, reasons: list[str]
) -> None:
    """CVE-2023-45866: ClassicBondedOnly=false lets any device in range type."""
    path = tmp_path / "input.conf"
    if conf is not None:
        path.write_text(conf)
    found = host_problems(bluez, uhid=UHID, input_conf=path)
    assert [problem.reason for problem in found] == reasons


# -- gamepads of consoles, remotes that disconnect (#824, #2401; Yanndroid/SiriRemote-Linux) ------


@pytest.mark.looptime
@pytest.mark.parametrize(
    ("cause", "reason"),
    [("Remote", Reason.DISCONNECTED_BY_DEVICE), ("Timeout", Reason.ASLEEP)],
)
async def test_the_client_does_nothing_when_a_device_disconnects(
    client: Client, fake_bluez: FakeBluez, hci0: str, cause: str, reason: Reason
) -> None:
    pad = fake_bluez.add_device(hci0, PAD, Class=0x002508)
    fake_bluez.connect_device(pad)
    before = len(fake_bluez.calls)
    fake_bluez.disconnect_device(pad, cause)
    await asyncio.sleep(300)
    assert client.state.links[(ADAPTER, PAD)].reason is reason
    assert is_benign(reason)
    assert client.state.devices[pad].bonded
    assert fake_bluez.calls[before:] == []


# -- trust after a restore (LibreELEC #6348, #5261; CoreELEC #102) -----------------------


def test_a_restored_remote_is_still_trusted(tmp_path: Path) -> None:
    """bluetoothd rejects the HID service of an untrusted device, although it has its keys."""
    trusted = REMOTE_INFO.replace("Services", "Trusted=true\nServices")
    place(tmp_path / "old", bond(trusted, device=REMOTE))
    restored = read_bond(tmp_path / "old", ADAPTER, REMOTE)
    assert restored is not None
    restore(tmp_path / "new", ADAPTER, [restored])
    again = read_bond(tmp_path / "new", ADAPTER, REMOTE)
    assert again is not None
    assert b"Trusted=true" in again.files["info"]
    assert KEY not in repr(again)
    assert modes(tmp_path / "new")[f"{ADAPTER}/{REMOTE}/info"] == "600"
