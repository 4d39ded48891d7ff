"""The metrics: what a scrape returns, what is counted, and that they are off by default."""

from __future__ import annotations

import argparse
import asyncio
import socket
import subprocess
import sys
import urllib.request
from collections.abc import Mapping
from dataclasses import replace
from pathlib import Path
from typing import Any
from unittest.mock import AsyncMock

import pytest
from bluetooth_operator import config
from bluetooth_operator.bonds.restore_at_start import write_bonds
from bluetooth_operator.kinds.resources import PERIPHERALS
from bluetooth_operator.metrics.exporter import Metrics, serving
from bluetooth_operator.observe.server_version import ServerVersion
from bluetooth_operator.plan.actions import Disconnect, IfAbandoned, WriteStatus
from bluetooth_operator.plan.events import Event
from bluetooth_operator.plan.plan import plan
from bluezclient import Address, Battery, Reason
from draplugin.kube import Conflict, Unavailable

from .wiring import new_metrics


def scraped(metrics: Metrics, name: str) -> dict[tuple[str, ...], float]:
    """The samples of one metric by the values of their labels."""
    return {
        tuple(sample.labels.values()): sample.value
        for metric in metrics.registry.collect()
        for sample in metric.samples
        if sample.name == name
    }


def observed(*worlds: Any) -> Metrics:
    """The metrics after the loop has observed these Worlds."""
    metrics = new_metrics()
    observe = metrics.observing(iter(worlds).__next__)
    for _ in worlds:
        observe()
    return metrics


def with_status(build: Any, world: Any) -> Any:
    """The World after the operator has written the status of the pad."""
    (status,) = (
        action.status
        for action in plan(world).actions
        if isinstance(action, WriteStatus) and action.resource == PERIPHERALS
    )
    return replace(world, cluster=build.with_status(world.cluster, status))


@pytest.mark.parametrize(
    ("name", "expected"),
    [
        ("bluetooth_bluetoothd_up", {(): 1}),
        ("bluetooth_relay_up", {(): 1}),
        ("bluetooth_device_taints_supported", {(): 1}),
        ("bluetooth_node_problem", {}),
        ("bluetooth_adapter_powered", {("04:4A:69:66:92:27",): 1}),
        ("bluetooth_pairing_windows", {(): 0}),
        (
            "bluetooth_peripheral_info",
            {("A0:AB:51:33:B7:12", "DualSense Wireless Controller"): 1},
        ),
        ("bluetooth_peripheral_claim_info", {("A0:AB:51:33:B7:12", "games/claim-c1"): 1}),
        ("bluetooth_peripheral_connected", {("A0:AB:51:33:B7:12",): 1}),
        ("bluetooth_peripheral_flapping", {("A0:AB:51:33:B7:12",): 0}),
        ("bluetooth_peripheral_battery_ratio", {("A0:AB:51:33:B7:12",): 0.15}),
        ("bluetooth_peripheral_last_battery_ratio", {("A0:AB:51:33:B7:12",): 0.15}),
        ("bluetooth_peripheral_last_battery_timestamp_seconds", {("A0:AB:51:33:B7:12",): 1.8e9}),
        ("bluetooth_peripheral_battery_low", {("A0:AB:51:33:B7:12",): 0}),
        ("bluetooth_peripheral_events_relayed_total", {("A0:AB:51:33:B7:12",): 120}),
        ("bluetooth_peripheral_event_losses_total", {("A0:AB:51:33:B7:12",): 3}),
        ("bluetooth_peripheral_failed_input_nodes", {("A0:AB:51:33:B7:12",): 1}),
    ],
)
def test_a_scrape_returns_the_present_state(
    build: Any, name: str, expected: Mapping[tuple[str, ...], float]
) -> None:
    nodes = (
        build.mirror(events=100, losses=3),
        build.mirror(build.pad_node, 8, events=20, error="another process has grabbed it"),
    )
    world = build.world(
        device=build.pad(battery=Battery(percentage=15)),
        relay=build.observed(*nodes),
        prepared=(build.claim(nodes=nodes),),
    )
    assert scraped(observed(world), name) == expected


@pytest.mark.parametrize("liken", [False, True])
@pytest.mark.parametrize("can_type", [False, True])
def test_only_input_of_a_device_that_cannot_type_changes_a_metric(build, tmp_path, liken, can_type):
    def samples(count):
        second = build.remote_node if can_type else build.pad_node
        counters = {"events": count, "frames": count, "reads": count}
        nodes = (build.mirror(**counters), build.mirror(second, 8, **counters))
        world = build.world(device=build.pad(), relay=build.observed(*nodes))
        metrics = Metrics(tmp_path, liken=liken)
        metrics.observing(lambda: world)()
        found = (sample for metric in metrics.registry.collect() for sample in metric.samples)
        return [sample for sample in found if not sample.name.startswith("process_")]

    assert (samples(0) == samples(48)) == can_type


def test_peripherals_are_counted_by_condition(build: Any) -> None:
    metrics = observed(with_status(build, build.world(device=build.pad())))
    conditions = scraped(metrics, "bluetooth_peripherals")
    assert conditions["Connected", "True", "Connected"] == 1
    assert conditions["BondStored", "False", "SavingBond"] == 1


def test_the_problem_of_a_node_has_its_reason(build: Any) -> None:
    metrics = observed(build.world(available=False))
    assert scraped(metrics, "bluetooth_node_problem") == {("BluetoothUnavailable",): 1}
    assert scraped(metrics, "bluetooth_bluetoothd_up") == {(): 0}


def test_the_stored_bonds_are_compared_with_what_restore_has_written(
    build: Any, tmp_path: Path
) -> None:
    info = build.info + b"\n[LinkKey]\nKey=" + b"1" * 32 + b"\nType=4\nPINLength=0\n"
    without_key = replace(build.stored(), device=Address("11:22:33:44:55:66"))
    bonds = (build.stored(files={"info": info}), without_key)
    write_bonds(tmp_path, bonds, None)
    metrics = new_metrics(tmp_path)
    metrics.observing(lambda: build.world(cluster=build.cluster(bonds=bonds)))()
    states = scraped(metrics, "bluetooth_stored_bonds")
    assert states == {("restored",): 1, ("refused",): 1}


def test_before_the_first_pass_there_is_no_state() -> None:
    assert scraped(new_metrics(), "bluetooth_bluetoothd_up") == {}


def test_the_end_of_a_connection_is_counted_once_with_its_reason(build: Any) -> None:
    connected = build.world(device=build.pad())
    lost = build.world(device=build.pad(connected=False), reason=Reason.LINK_LOST)
    metrics = observed(connected, lost, lost, connected)
    assert scraped(metrics, "bluetooth_disconnections_total") == {("LinkLost",): 1}
    assert scraped(metrics, "bluetooth_wakes_total") == {(): 0}


def test_a_return_from_sleep_is_counted(build: Any) -> None:
    asleep = build.world(device=build.pad(connected=False), reason=Reason.ASLEEP)
    metrics = observed(asleep, build.world(device=build.pad()))
    assert scraped(metrics, "bluetooth_wakes_total") == {(): 1}


async def test_actions_are_counted_by_result_and_events_when_they_are_written(build: Any) -> None:
    world = build.world()
    peripheral = world.objects.peripherals[build.pad_address]
    event = Event("BatteryLow", "The battery is low.", warning=True)
    write = WriteStatus(PERIPHERALS, peripheral.metadata, peripheral.status, (event,))

    async def execute(action: object) -> None:
        if action is not write:
            raise Conflict("409") if isinstance(action, IfAbandoned) else ConnectionError

    metrics = new_metrics()
    counted = metrics.executing(execute)
    await counted(write)
    with pytest.raises(ConnectionError):
        await counted(Disconnect(build.radio_address, build.pad_address))
    with pytest.raises(Conflict):
        await counted(IfAbandoned(write, build.radio_address, "node-2", True))
    assert scraped(metrics, "bluetooth_actions_total") == {
        ("WriteStatus", "conflict"): 1,
        ("WriteStatus", "ok"): 1,
        ("Disconnect", "error"): 1,
    }
    assert scraped(metrics, "bluetooth_events_total") == {("Peripheral", "BatteryLow"): 1}


def test_passes_are_measured_and_failures_counted() -> None:
    metrics = new_metrics()
    with metrics.measure_pass():
        pass
    with pytest.raises(OSError, match="a source failed"), metrics.measure_pass():
        raise OSError("a source failed")
    assert scraped(metrics, "bluetooth_pass_duration_seconds_count") == {(): 2}
    assert scraped(metrics, "bluetooth_pass_failures_total") == {(): 1}


def test_metrics_are_served_until_the_operator_ends(build: Any) -> None:
    port = free_port()
    with serving(("127.0.0.1", port)) as metrics:
        metrics.observing(build.world)()
        with urllib.request.urlopen(f"http://127.0.0.1:{port}/metrics") as response:
            text = response.read().decode()
    assert "\nbluetooth_bluetoothd_up 1.0\n" in text
    assert "\nprocess_resident_memory_bytes " in text
    with pytest.raises(OSError, match="refused"):
        urllib.request.urlopen(f"http://127.0.0.1:{port}/metrics")


def test_a_port_in_use_is_logged_and_the_operator_runs_without_metrics(
    caplog: pytest.LogCaptureFixture,
) -> None:
    with socket.create_server(("127.0.0.1", 0)) as other:
        port = other.getsockname()[1]
        with serving(("127.0.0.1", port)):
            pass
    problem = f"cannot serve metrics on port {port} of 127.0.0.1: Address already in use."
    assert caplog.messages == [f"{problem} Change --metrics-address."]


def free_port() -> int:
    with socket.create_server(("127.0.0.1", 0)) as server:
        return int(server.getsockname()[1])


def test_prometheus_client_is_imported_only_when_metrics_are_on() -> None:
    code = "import sys, bluetooth_operator.run; sys.exit('prometheus_client' in sys.modules)"
    assert subprocess.run([sys.executable, "-c", code], check=False).returncode == 0


@pytest.mark.parametrize(
    ("text", "address"),
    [
        ("127.0.0.1:9477", ("127.0.0.1", 9477)),
        ("[::1]:9477", ("::1", 9477)),
        ("fd00::7:9477", ("fd00::7", 9477)),
    ],
)
def test_the_address_is_an_option_or_a_variable(
    text: str, address: tuple[str, int], monkeypatch: pytest.MonkeyPatch
) -> None:
    assert parsed("--metrics-address", text).metrics_address == address
    assert parsed().metrics_address is None
    monkeypatch.setenv("METRICS_ADDRESS", text)
    assert parsed().metrics_address == address


@pytest.mark.parametrize("text", ["9477", ":9477", "localhost:", "localhost:http", "::1:65536"])
def test_an_invalid_address_is_refused(text: str, capsys: pytest.CaptureFixture[str]) -> None:
    with pytest.raises(SystemExit):
        parsed("--metrics-address", text)
    assert "is not HOST:PORT, such as 127.0.0.1:9477" in capsys.readouterr().err


def parsed(*options: str) -> argparse.Namespace:
    parser = argparse.ArgumentParser()
    config.add_run_arguments(parser)
    return parser.parse_args(options)


@pytest.mark.looptime
@pytest.mark.parametrize(
    ("answers", "expected"),
    [
        ([(1, 34), (1, 35)], 35),
        ([(1, 34), Unavailable("down")], 34),
        ([Unavailable("down"), (1, 34)], 34),
        ([Unavailable("down")], 0),
    ],
)
async def test_the_version_of_kubernetes_is_the_last_answer_of_the_server(build, answers, expected):
    api = AsyncMock()
    api.server_version.side_effect = [*answers, asyncio.CancelledError]
    metrics, version = new_metrics(), ServerVersion(api, lambda: None)
    with pytest.raises(asyncio.CancelledError):
        await version.run()
    metrics.observing(lambda: build.world(kubernetes=version.value))()
    assert scraped(metrics, "bluetooth_kubernetes_minor_version") == {(): expected}
    assert version.has_answered is bool(expected)


@pytest.mark.looptime
@pytest.mark.parametrize(
    ("status", "times", "has_answered"), [(502, 10, True), (503, 3, False), (0, 30, False)]
)
async def test_a_version_that_a_proxy_hides_counts_as_unknown(status, times, has_answered):
    api = AsyncMock()
    errors = [Unavailable("no", status=status)] * times
    api.server_version.side_effect = [*errors, asyncio.CancelledError]
    version = ServerVersion(api, lambda: None)
    with pytest.raises(asyncio.CancelledError):
        await version.run()
    assert (version.value, version.has_answered) == (None, has_answered)
