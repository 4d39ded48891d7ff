"""Radios that hang, fail their set-up or are connecting, with the real kernel."""

import asyncio
import subprocess
from pathlib import Path

import pytest
from bluezclient.kernel import RadioWatch, _liveness, _watch, kernel_radios, unresponsive_radios

from harness import waiting

from .test_bonds import pair

pytestmark = pytest.mark.lab
INSTALLER = Path(__file__).parents[4] / "deploy/installer/node.sh"
CREATE_CONNECTION, CANCEL = bytes.fromhex("014320"), bytes.fromhex("010e20")


@pytest.fixture
def on_dongle():
    return True


@pytest.fixture
async def watch(client, adapter, monkeypatch):
    """A running watch that probes after a second instead of minutes."""
    monkeypatch.setattr(_watch, "CHECK_EVERY", 0.5)
    for name in ("SILENCE_WHEN_IDLE", "SILENCE_WITH_DEVICES", "ANSWER_WITHIN"):
        monkeypatch.setattr(_liveness, name, 3.0)
    watched = RadioWatch(lambda: client.state, lambda: None)
    watched.probe_only(frozenset({adapter.address}))
    task = asyncio.create_task(watched.run())
    yield watched
    task.cancel()
    await asyncio.gather(task, return_exceptions=True)


async def test_a_hung_radio_is_found_although_its_line_delivers_garbage(watch, adapter, dongle):
    probes = dongle.line.probes
    await waiting.until(lambda: dongle.line.probes >= probes + 2, "two answered probes")
    assert not watch.faults().unresponsive
    assert not await unresponsive_radios()
    dongle.line.is_hung = True
    try:
        assert await unresponsive_radios() == set(kernel_radios())
        await waiting.until(lambda: adapter.address in watch.faults().to_reset, "a due reset")
        assert "unknown connection handle" in await asyncio.to_thread(subprocess.getoutput, "dmesg")
    finally:
        dongle.line.is_hung = False


@pytest.mark.parametrize(
    ("unconfigured", "advice"),
    [(False, "then failed. Restart the node"), (True, "public-addr ADDRESS")],
    ids=["it fails late", "it waits for an address"],
)
async def test_a_radio_that_is_not_set_up_is_found_and_the_installer_knows_why(
    watch, unconfigured, advice
):
    from harness.bluetooth.dongle import FailingDongle

    script = 'say() { echo "$*"; }; . "$0"; check_radios'
    with FailingDongle(unconfigured=unconfigured) as failing:
        (radio,) = await waiting.until(lambda: watch.faults().not_set_up, "a failed set-up")
        said = await asyncio.to_thread(
            subprocess.check_output, ["sh", "-c", script, INSTALLER], text=True
        )
    assert (radio.index, radio.is_unconfigured) == (failing.index, unconfigured)
    assert advice in said
    assert "firmware" not in said


async def test_the_kernel_gives_up_an_le_attempt_although_probes_are_due(
    client, adapter, remote, dongle, monkeypatch
):
    """The remote advertises, and has gone to sleep again when the kernel tries to connect it."""
    await pair(client, adapter, remote)
    await remote.wait_usable()
    await remote.sleep()
    seen = set()
    pass_on = dongle.line.from_host

    def from_host(packet):
        seen.add(packet[:3])
        if packet.startswith(CREATE_CONNECTION):
            dongle._to_host(bytes.fromhex("04 0f 04 00 01 43 20"))  # Command Status: pending
        else:
            pass_on(packet)

    monkeypatch.setattr(dongle.line, "from_host", from_host)
    monkeypatch.setattr(_liveness, "SILENCE_WHEN_IDLE", 0.0)
    watched = RadioWatch(lambda: client.state, lambda: None)
    watched.probe_only(frozenset({adapter.address}))
    tasks = [asyncio.create_task(remote.wake())]
    try:
        await waiting.until(lambda: CREATE_CONNECTION in seen, "an attempt")
        tasks += [asyncio.create_task(watched.run()), asyncio.create_task(unresponsive_radios())]
        await waiting.until(lambda: CANCEL in seen, "the kernel cancels the attempt", seconds=60)
    finally:
        for task in tasks:
            task.cancel()
        await asyncio.gather(*tasks, return_exceptions=True)
