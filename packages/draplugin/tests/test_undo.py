"""The undo log: a driver's hardware returns to its state from before the claim."""

from __future__ import annotations

import asyncio
import json
import shutil
from contextlib import asynccontextmanager

import pytest
from draplugin import Allocation, Claim, NodeEnvironment, Prepared, Refused, UndoLog
from draplugin.driver import _orphans as orphans
from draplugin.driver import claims
from draplugin.testing import PrepareFailed, UnprepareFailed

from .builders import DRIVER, NODE, claim_object, claim_path, ref
from .driver import make
from .scripted import status
from .shared.waiting import until

WHITE = {"desk": "white", "hall": "white"}
CLAIM = Claim(
    ref().namespace,
    ref().name,
    ref().uid,
    (Allocation(request="lamp", driver=DRIVER, pool=NODE, device="desk"),),
)


class Lamps:
    """Turns each lamp red. It refuses the lamps in `broken`, and unprepare while it is `stuck`."""

    def __init__(self, undo):
        self.undo = undo
        self.colours = dict(WHITE)
        self.broken = set()
        self.stuck = False

    async def prepare(self, claim):
        for allocation in claim.allocations:
            if allocation.device in self.broken:
                raise Refused(f"{allocation.device} is broken")
            await self.undo.record(claim, allocation.device, self.colours[allocation.device])
            self.colours[allocation.device] = "red"
        return [Prepared(allocation.device, allocation.pool) for allocation in claim.allocations]

    async def unprepare(self, ref):
        if self.stuck:
            raise Refused("the switch is stuck")
        self.colours |= self.undo.entries(ref)


@pytest.fixture
def undo(kubelet_root):
    return UndoLog(NodeEnvironment(None, NODE, kubelet_root), DRIVER)


@pytest.fixture
def file(kubelet_root):
    return kubelet_root / "plugins" / DRIVER / f"{ref().uid}.undo.json"


@pytest.fixture
def lamps(undo, server):
    """The driver, with a claim for both lamps and a second claim for the desk lamp."""
    server.set_object(claim_path(ref()), claim_object(ref(), "desk", "hall"))
    server.set_object(claim_path(ref(2)), claim_object(ref(2), "desk"))
    return Lamps(undo)


@pytest.fixture
def boot(lamps, store, server, kubelet):
    """Start the node without its CDI files, as after a reboot, and run the driver on it."""

    @asynccontextmanager
    async def booted(**options):
        shutil.rmtree(store.directory, ignore_errors=True)
        await kubelet.restart()
        async with make(lamps, store, server.api(), kubelet, **options):
            await kubelet.registered(DRIVER)
            yield

    return booted


async def test_the_first_value_of_a_key_is_kept_and_the_latest_key_comes_first(undo):
    for key, value in [("a", None), ("b", {"x": [1]}), ("a", "changed")]:
        await undo.record(CLAIM, key, value)
    assert list(undo.entries(ref()).items()) == [("b", {"x": [1]}), ("a", None)]
    assert undo.entries(ref(2)) == {}


async def test_entries_that_are_recorded_at_the_same_time_are_all_kept(undo):
    await asyncio.gather(*(undo.record(CLAIM, str(number), number) for number in range(20)))
    assert sorted(undo.entries(ref()).values()) == list(range(20))


@pytest.mark.parametrize(("key", "value"), [(1, "white"), ("desk", b"white"), ("desk", {1, 2})])
async def test_an_entry_that_json_cannot_hold_is_refused(undo, key, value):
    with pytest.raises(TypeError):
        await undo.record(CLAIM, key, value)
    assert undo.entries(ref()) == {}


async def test_only_the_driver_can_read_the_entries(undo, file):
    await undo.record(CLAIM, "password", "secret")
    assert file.stat().st_mode & 0o777 == 0o600


async def test_unprepare_restores_the_hardware_and_deletes_the_entries(boot, kubelet, lamps, file):
    async with boot():
        await kubelet.prepare(DRIVER, ref())
        assert lamps.colours == {"desk": "red", "hall": "red"}
        await kubelet.unprepare(DRIVER, ref())
    assert lamps.colours == WHITE
    assert list(file.parent.iterdir()) == []


async def test_a_refused_claim_is_undone_at_once_and_keeps_no_device(boot, kubelet, lamps):
    lamps.broken = {"hall"}
    async with boot():
        with pytest.raises(PrepareFailed, match="hall is broken"):
            await kubelet.prepare(DRIVER, ref())
        assert lamps.colours == WHITE
        await kubelet.prepare(DRIVER, ref(2))


async def test_a_refusal_does_not_undo_a_claim_whose_containers_can_be_running(
    boot, kubelet, lamps, store
):
    async with boot():
        await kubelet.prepare(DRIVER, ref())
        await kubelet.restart()
        await kubelet.registered(DRIVER)
        lamps.broken = {"hall"}
        with pytest.raises(PrepareFailed):
            await kubelet.prepare(DRIVER, ref())
    assert lamps.colours == {"desk": "red", "hall": "red"}
    assert store.read(ref().uid)


async def test_entries_stay_until_the_driver_has_undone_them(boot, kubelet, lamps):
    lamps.broken = {"hall"}
    lamps.stuck = True
    async with boot():
        with pytest.raises(PrepareFailed, match="hall is broken"):
            await kubelet.prepare(DRIVER, ref())
        with pytest.raises(UnprepareFailed):
            await kubelet.unprepare(DRIVER, ref())
        lamps.stuck = False
        await kubelet.unprepare(DRIVER, ref())
    assert lamps.colours == WHITE


async def test_a_driver_without_entries_is_not_asked_to_unprepare_a_refused_claim(
    plugin, kubelet, server, driver
):
    server.set_object(claim_path(ref()), claim_object(ref()))
    driver.refuse = "no"
    with pytest.raises(PrepareFailed):
        await kubelet.prepare(DRIVER, ref())
    assert driver.calls == ["prepare claim-1"]


async def test_the_original_state_survives_a_reboot(boot, kubelet, lamps):
    async with boot():
        await kubelet.prepare(DRIVER, ref())
    async with boot():
        await kubelet.prepare(DRIVER, ref())
        await kubelet.unprepare(DRIVER, ref())
    assert lamps.colours == WHITE


async def test_after_a_reboot_another_claim_waits_until_the_device_is_restored(
    boot, kubelet, lamps
):
    async with boot():
        await kubelet.prepare(DRIVER, ref())
    async with boot():
        with pytest.raises(PrepareFailed, match="still prepared for claim default/claim-1"):
            await kubelet.prepare(DRIVER, ref(2))
        await kubelet.unprepare(DRIVER, ref())
        await kubelet.prepare(DRIVER, ref(2))
        await kubelet.unprepare(DRIVER, ref(2))
    assert lamps.colours == WHITE


async def test_a_claim_that_was_deleted_while_the_node_was_off_is_undone(
    boot, kubelet, lamps, server, file, monkeypatch
):
    monkeypatch.setattr(orphans, "CONFIRM_INTERVAL", 0)
    async with boot():
        await kubelet.prepare(DRIVER, ref())
    server.on("GET", claim_path(ref()), status(404, "NotFound"))
    async with boot(collect_orphans=True):
        await until(lambda: not file.exists())
    assert lamps.colours == WHITE


@pytest.mark.parametrize(
    "damage",
    [
        lambda text: text[:20],
        lambda text: "",
        lambda text: "[]",
        lambda text: "[" * 100_000,
        lambda text: json.dumps({**json.loads(text), "entries": [1]}),
        lambda text: json.dumps({**json.loads(text), "format": 3}),
    ],
    ids=["cut", "empty", "a list", "deep", "wrong entries", "a later format"],
)
async def test_an_unreadable_file_blocks_claims_until_its_pod_ends_and_is_kept(
    boot, kubelet, file, damage, caplog
):
    async with boot():
        await kubelet.prepare(DRIVER, ref())
    damaged = damage(file.read_text())
    file.write_text(damaged)
    async with boot():
        for claim in (ref(), ref(2)):
            with pytest.raises(PrepareFailed, match="reset that claim's devices by hand"):
                await kubelet.prepare(DRIVER, claim)
        await kubelet.unprepare(DRIVER, ref())
        await kubelet.prepare(DRIVER, ref(2))
    assert "cannot undo the changes of claim default/claim-1" in caplog.text
    assert file.with_name(f"{file.name}.unreadable").read_text() == damaged


def on_nodes(field, key, *values, operator="In"):
    requirement = {"key": key, "operator": operator, "values": list(values)}
    return {"nodeSelector": {"nodeSelectorTerms": [{field: [requirement]}]}}


@pytest.mark.parametrize(
    ("nodes", "warnings"),
    [
        (on_nodes("matchFields", "metadata.name", NODE), 0),
        (on_nodes("matchExpressions", "kubernetes.io/hostname", NODE), 0),
        (on_nodes("matchExpressions", "floor", "2"), 1),
        ({}, 1),
        (on_nodes("matchExpressions", "kubernetes.io/hostname", NODE, "other"), 1),
        (on_nodes("matchFields", "metadata.name", NODE, operator="NotIn"), 1),
    ],
    ids=["one node", "one host name", "a label", "all nodes", "two nodes", "all nodes but one"],
)
async def test_a_device_that_other_nodes_can_reach_causes_one_warning(
    undo, caplog, nodes, warnings
):
    obj = claim_object(ref())
    allocation = obj["status"]["allocation"]
    obj["status"]["allocation"] = {"devices": allocation["devices"], **nodes}
    for key in ("colour", "brightness"):
        await undo.record(claims.from_object(obj, DRIVER), key, 1)
    assert caplog.text.count("UndoLog is not safe") == warnings
