"""The `bluezclient` command."""

from __future__ import annotations

import asyncio
import io
import json
import os
import pty
import sys
from asyncio.subprocess import PIPE
from collections.abc import Iterator
from functools import partial
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest
from bluezclient import Address, BluezError, PairingRejected, PairingTimedOut, PinRequired
from bluezclient import _cli as cli
from bluezclient._cli.commands import COMMANDS
from bluezclient._cli.output import Output, plain
from bluezclient.kernel import with_blocks
from bluezclient.testing import FakeBluez, Peer
from rich.console import Console

from .conftest import ADAPTER, PAD
from .shared import waiting
from .test_storage import KEY, PAD_CACHE, PAD_INFO, bond, place

until = partial(waiting.until, seconds=45)


async def run(*arguments: str, json: bool = False) -> str:
    """Run a sub-command and return its tables."""
    shown = io.StringIO()
    options = cli._parser().parse_args(arguments)
    output = Output(json=json, console=Console(file=shown, width=160))
    assert await COMMANDS[options.command](options, output) == 0
    return shown.getvalue()


async def run_json(capsys: pytest.CaptureFixture[str], *arguments: str) -> list[Any]:
    """Run a sub-command with --json and return its results."""
    await run(*arguments, json=True)
    return [json.loads(line) for line in capsys.readouterr().out.splitlines()]


async def test_adapters_and_devices_are_listed(
    private_bus_address: str, capsys: pytest.CaptureFixture[str]
) -> None:
    bus = ("--bus", private_bus_address)
    async with FakeBluez.on_bus(private_bus_address) as fake:
        hci0 = fake.add_adapter(ADAPTER)
        fake.add_device(hci0, PAD, Alias="Sofa [pad]\x1b[31m", Class=0x002508)
        fake.add_device(hci0, ADAPTER, Bonded=False, Paired=False, Alias="Neighbour")
        assert ADAPTER.colons in await run(*bus, "adapters")
        text = await run(*bus, "devices")
        assert "gamepad" in text
        assert "NeverConnected" in text
        assert PAD.colons in text
        assert "Sofa [pad] [31m" in text
        assert "Neighbour" not in text
        assert "Neighbour" in await run(*bus, "devices", "--all")
        [adapters] = await run_json(capsys, *bus, "adapters")
        assert [adapter["address"] for adapter in adapters] == [ADAPTER.colons]
        [devices] = await run_json(capsys, *bus, "devices")
        assert devices[0]["device"]["address"] == PAD.colons
        assert devices[0]["link"]["reason"] == "NeverConnected"


async def test_pair_and_unpair(
    private_bus_address: str, capsys: pytest.CaptureFixture[str]
) -> None:
    bus = ("--bus", private_bus_address)
    quick = Peer(PAD, seen_after=0.05, link_after=0.01, bond_after=0.01, services_after=0.01)
    async with FakeBluez.on_bus(private_bus_address) as fake:
        fake.add_adapter(ADAPTER)
        fake.peers.append(quick)
        lines = await run_json(capsys, *bus, "pair", PAD.dashes, "--timeout", "10")
        assert lines[-1]["paired"]["bonded"] is True
        assert {line["seen"]["kind"] for line in lines[:-1]} == {"gamepad"}
        assert "is unpaired" in await run(*bus, "unpair", PAD.dashes)
        assert not any(PAD.path_segment in path for path in fake.objects)


@pytest.mark.parametrize("terminal", [True, False])
async def test_watch_shows_each_change_of_a_link(
    private_bus_address: str, tmp_path: Path, terminal: bool
) -> None:
    shown = io.StringIO()
    output = Output(json=False, console=Console(file=shown, width=160, force_terminal=terminal))
    options = cli._parser().parse_args(["--bus", private_bus_address, "watch"])
    async with FakeBluez.on_bus(private_bus_address) as fake:
        pad = fake.add_device(fake.add_adapter(ADAPTER), PAD, Class=0x002508)
        watching = asyncio.ensure_future(COMMANDS["watch"](options, output))
        await until_shown(shown, "NeverConnected")
        fake.connect_device(pad)
        await until_shown(shown, "Connected")
        fake.disconnect_device(pad, "Timeout")
        await until_shown(shown, "Asleep")
    await until_shown(shown, "bluetoothd is not running")
    watching.cancel()
    await asyncio.wait({watching})


async def until_shown(shown: io.StringIO, text: str) -> None:
    await until(shown.getvalue, text, accept=lambda screen: text in screen)


async def test_pair_on_a_terminal_shows_devices_and_the_remaining_time(
    private_bus_address: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    # The clock of the countdown stands still, so the text does not depend on when it is drawn.
    monkeypatch.setattr("bluezclient._cli.commands.time", SimpleNamespace(monotonic=lambda: 100.0))
    shown = io.StringIO()
    output = Output(json=False, console=Console(file=shown, width=160, force_terminal=True))
    arguments = ["--bus", private_bus_address, "pair", PAD.dashes, "--timeout", "10"]
    slow = Peer(PAD, seen_after=0.05, link_after=0.7, bond_after=0.01, services_after=0.01)
    async with FakeBluez.on_bus(private_bus_address) as fake:
        fake.add_adapter(ADAPTER)
        fake.peers.append(slow)
        assert await COMMANDS["pair"](cli._parser().parse_args(arguments), output) == 0
    assert "s left: hold its pairing buttons" in shown.getvalue()
    assert f"Pairing with {PAD}, 10 s left" in shown.getvalue(), (
        "an address must not contain an emoji"
    )
    assert "gamepad" in shown.getvalue()
    assert "paired with A0:AB:51:33:B7:12 (Wireless Controller)" in shown.getvalue()


async def test_bonds_are_listed_without_their_keys(
    tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    place(tmp_path, bond(PAD_INFO, PAD_CACHE))
    text = await run("--storage", str(tmp_path), "bonds")
    assert "LinkKey" in text
    [data] = await run_json(capsys, "--storage", str(tmp_path), "bonds")
    assert data == [
        {
            "adapter": ADAPTER.colons,
            "device": PAD.colons,
            "keys": ["LinkKey"],
            "cable": False,
            "files": {"info": len(PAD_INFO), "cache": len(PAD_CACHE)},
            "missing": [],
            "complete": True,
        }
    ]
    assert KEY not in text + json.dumps(data)


@pytest.mark.parametrize(
    ("arguments", "reason"),
    [
        pytest.param(("--bus", "unix:path=/nonexistent/bus", "adapters"), "BluetoothUnavailable"),
        pytest.param(("--bus", "unix:path=/nonexistent/bus", "devices"), "BluetoothUnavailable"),
        pytest.param(
            ("--bus", "unix:path=/nonexistent/bus", "pair", "A0AB5133B712"), "BluetoothUnavailable"
        ),
        pytest.param(("--storage", "/nonexistent", "bonds"), "StorageUnreadable"),
    ],
)
def test_an_error_is_one_line_and_status_1(
    arguments: tuple[str, ...], reason: str, capsys: pytest.CaptureFixture[str]
) -> None:
    assert cli.main(arguments) == 1
    printed = capsys.readouterr()
    assert printed.out == ""
    assert printed.err.startswith(f"bluezclient: {reason}: ")
    assert "Errno" not in printed.err
    assert printed.err.count("\n") == 1
    assert cli.main(["--json", *arguments]) == 1
    assert json.loads(capsys.readouterr().err)["error"] == reason


async def test_a_command_fails_if_bluetoothd_is_not_running(
    private_bus_address: str,
) -> None:
    with pytest.raises(BluezError, match="bluetoothd is not running"):
        await run("--bus", private_bus_address, "devices")


@pytest.mark.parametrize("arguments", [["pair", "not-an-address"], ["pair"], [], ["dance"]])
def test_invalid_arguments_print_the_usage_and_status_2(
    arguments: list[str], capsys: pytest.CaptureFixture[str]
) -> None:
    with pytest.raises(SystemExit) as caught:
        cli.main(arguments)
    assert caught.value.code == 2
    assert "usage: bluezclient" in capsys.readouterr().err


def test_values_are_converted_for_json() -> None:
    value = {(1, 2): frozenset({PAD, ADAPTER}), "bytes": b"\x01", "tuple": (PAD,)}
    assert plain(value) == {
        "(1, 2)": [ADAPTER.colons, PAD.colons],
        "bytes": "01",
        "tuple": [PAD.colons],
    }


# -- arguments -----------------------------------------------------------------------------------


@pytest.mark.parametrize("order", [("--json", "bonds"), ("bonds", "--json")])
def test_common_options_before_and_after_the_command(
    tmp_path: Path, order: tuple[str, str], capsys: pytest.CaptureFixture[str]
) -> None:
    place(tmp_path, bond(PAD_INFO, PAD_CACHE))
    assert cli.main([*order, "--storage", str(tmp_path)]) == 0
    assert json.loads(capsys.readouterr().out)[0]["device"] == PAD.colons


@pytest.mark.parametrize("seconds", ["0", "-5", "nan", "inf", "soon"])
def test_an_invalid_number_of_seconds_is_refused(
    seconds: str, capsys: pytest.CaptureFixture[str]
) -> None:
    with pytest.raises(SystemExit) as caught:
        cli.main(["pair", PAD.colons, "--timeout", seconds])
    assert caught.value.code == 2
    assert f"'{seconds}' is not a positive number of seconds" in capsys.readouterr().err


@pytest.mark.parametrize(
    ("arguments", "expected"),
    [
        (["--help"], ["bluezclient pair a0:ab:51:33:b7:12", "Exit status: 0 success", "sudo"]),
        (["pair", "--help"], ["pairing mode", "--capability KeyboardDisplay", "--json"]),
        (["bonds", "--help"], ["List the bonds on disk, without their keys."]),
        (["--version"], ["bluezclient 0."]),
    ],
)
def test_help(
    arguments: list[str], expected: list[str], capsys: pytest.CaptureFixture[str]
) -> None:
    with pytest.raises(SystemExit) as caught:
        cli.main(arguments)
    assert caught.value.code == 0
    printed = capsys.readouterr().out
    assert [text for text in expected if text not in printed] == []


async def test_a_closed_pipe_ends_the_command_without_an_error_message(tmp_path: Path) -> None:
    place(tmp_path, bond(PAD_INFO, PAD_CACHE))
    command = [sys.executable, "-m", "bluezclient", "--json", "--storage", str(tmp_path), "bonds"]
    reading, writing = os.pipe()
    os.close(reading)
    process = await asyncio.create_subprocess_exec(*command, stdout=writing, stderr=PIPE)
    os.close(writing)
    _, stderr = await process.communicate()
    assert (process.returncode, stderr) == (1, b"")


def test_bonds_without_permission(
    tmp_path: Path, capsys: pytest.CaptureFixture[str], monkeypatch: pytest.MonkeyPatch
) -> None:
    """The error is simulated, because root can read everything and these tests also run as root."""

    def denied(*_: object) -> None:
        raise PermissionError(13, "Permission denied")

    place(tmp_path, bond(PAD_INFO, PAD_CACHE))
    monkeypatch.setattr("os.scandir", denied)
    assert cli.main(["--storage", str(tmp_path), "bonds"]) == 1
    assert "PermissionDenied: only root can read bonds" in capsys.readouterr().err


async def test_adapters_shows_the_version_of_bluetoothd(
    private_bus_address: str, capsys: pytest.CaptureFixture[str]
) -> None:
    bus = ("--bus", private_bus_address)
    async with FakeBluez.on_bus(private_bus_address) as fake:
        fake.add_adapter(ADAPTER, Modalias="usb:v1D6Bp0246d0557")
        assert "5.87" in await run(*bus, "adapters")
        [adapters] = await run_json(capsys, *bus, "adapters")
        assert adapters[0]["bluez"] == "5.87"


async def test_devices_scan_searches_for_devices_first(
    private_bus_address: str, capsys: pytest.CaptureFixture[str]
) -> None:
    bus = ("--bus", private_bus_address)
    async with FakeBluez.on_bus(private_bus_address) as fake:
        fake.add_adapter(ADAPTER)
        fake.add_adapter(Address("04:4A:69:66:92:28"), 1, powered=False)
        fake.peers.append(quick())
        assert await run(*bus, "devices", "--all") == "Devices: none\n"
        [devices] = await run_json(capsys, *bus, "devices", "--scan", "0.3")
        assert [(d["device"]["address"], d["device"]["rssi"]) for d in devices] == [
            (PAD.colons, -50)
        ]
        assert "StopDiscovery" in [call.member for call in fake.calls]


async def test_watch_on_a_terminal_keeps_the_devices_of_an_unplugged_adapter(
    private_bus_address: str,
) -> None:
    shown = io.StringIO()
    output = Output(json=False, console=Console(file=shown, width=160, force_terminal=True))
    options = cli._parser().parse_args(["watch", "--bus", private_bus_address])
    async with FakeBluez.on_bus(private_bus_address) as fake:
        hci0 = fake.add_adapter(ADAPTER)
        fake.add_device(hci0, PAD, Class=0x002508, Alias="Sofa")
        watching = asyncio.ensure_future(COMMANDS["watch"](options, output))
        await until_shown(shown, "NeverConnected")
        fake.unplug(hci0)
        await until_shown(shown, "AdapterRemoved")
        row = next(r for r in reversed(shown.getvalue().splitlines()) if "AdapterRemoved" in r)
        assert "Sofa" in row
        assert "gamepad" in row
        watching.cancel()
        await asyncio.wait({watching})


PASSKEY = ("DisplayPasskey", "uq", (123456, 0))
TYPED_THREE = ("DisplayPasskey", "uq", (123456, 3))
COMPARE = ("RequestConfirmation", "u", (123456,))
ENTER = ("RequestPasskey", "", ())


def quick(*agent_calls: tuple[str, str, tuple[Any, ...]]) -> Peer:
    """A device that is paired at once, after these agent calls."""
    return Peer(
        PAD,
        seen_after=0.05,
        link_after=0.01,
        bond_after=0.01,
        services_after=0.01,
        agent_calls=[*agent_calls],
    )


async def pair_json(
    bus_address: str, capsys: pytest.CaptureFixture[str], peer: Peer
) -> list[dict[str, Any]]:
    """Run `pair --json` with that device and return its results."""
    arguments = ["pair", PAD.colons, "--capability", "KeyboardDisplay", "--timeout", "5"]
    async with FakeBluez.on_bus(bus_address) as fake:
        fake.add_adapter(ADAPTER)
        fake.peers.append(peer)
        return await run_json(capsys, "--bus", bus_address, *arguments)


async def test_a_passkey_is_printed_as_json(
    private_bus_address: str,
    capsys: pytest.CaptureFixture[str],
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr("sys.stdin", io.StringIO())
    lines = await pair_json(private_bus_address, capsys, quick(PASSKEY, TYPED_THREE))
    prompts = [line["prompt"] for line in lines if "prompt" in line]
    assert [(p["kind"], p["code"], p["entered"]) for p in prompts] == [
        ("ShowPasskey", "123456", 0),
        ("ShowPasskey", "123456", 3),
    ]
    assert lines[-1]["paired"]["bonded"] is True


@pytest.mark.parametrize(
    ("agent_call", "error"),
    [(COMPARE, PairingRejected), (ENTER, PinRequired)],
    ids=["compare", "enter"],
)
async def test_prompts_that_need_an_answer_are_rejected_without_a_terminal(
    private_bus_address: str,
    capsys: pytest.CaptureFixture[str],
    monkeypatch: pytest.MonkeyPatch,
    agent_call: tuple[str, str, tuple[Any, ...]],
    error: type[BluezError],
) -> None:
    monkeypatch.setattr("sys.stdin", io.StringIO())
    with pytest.raises(error):
        await pair_json(private_bus_address, capsys, quick(agent_call))
    assert "standard input is not a terminal" in capsys.readouterr().err


@pytest.fixture
def keyboard(monkeypatch: pytest.MonkeyPatch) -> Iterator[int]:
    """Make standard input a terminal; what is written to the descriptor is typed on it."""
    master, slave = pty.openpty()
    with os.fdopen(slave) as stdin:
        monkeypatch.setattr("sys.stdin", stdin)
        yield master
    os.close(master)


@pytest.mark.parametrize(
    ("agent_call", "line", "bonded"),
    [
        (COMPARE, b"y\n", True),
        (COMPARE, b"n\n", False),
        (COMPARE, b"\n", False),
        (ENTER, b"123456\n", True),
        (ENTER, b"\n", False),
    ],
)
async def test_an_answer_from_the_terminal(
    private_bus_address: str,
    keyboard: int,
    agent_call: tuple[str, str, tuple[Any, ...]],
    line: bytes,
    bonded: bool,
) -> None:
    shown = io.StringIO()
    output = Output(json=False, console=Console(file=shown, width=160, force_terminal=True))
    arguments = ["pair", PAD.colons, "--capability", "KeyboardDisplay", "--timeout", "5"]
    options = cli._parser().parse_args([*arguments, "--bus", private_bus_address])
    os.write(keyboard, line)
    async with FakeBluez.on_bus(private_bus_address) as fake:
        fake.add_adapter(ADAPTER)
        fake.peers.append(quick(agent_call))
        if bonded:
            assert await COMMANDS["pair"](options, output) == 0
        else:
            with pytest.raises((PairingRejected, PinRequired)):
                await COMMANDS["pair"](options, output)


@pytest.mark.parametrize("end", ["its deadline", "Ctrl-C"])
async def test_an_unanswered_prompt_does_not_delay_the_end(
    private_bus_address: str, keyboard: int, capsys: pytest.CaptureFixture[str], end: str
) -> None:
    """With input() in a thread, the command would wait until Enter is pressed."""
    output = Output(json=False, console=Console(file=io.StringIO(), force_terminal=True))
    # For Ctrl-C, the deadline must not pass before the prompt appears.
    seconds = "600" if end == "Ctrl-C" else "2"
    arguments = ["pair", PAD.colons, "--capability", "KeyboardDisplay", "--timeout", seconds]
    options = cli._parser().parse_args([*arguments, "--bus", private_bus_address])
    async with FakeBluez.on_bus(private_bus_address) as fake:
        fake.add_adapter(ADAPTER)
        fake.peers.append(quick(COMPARE))
        pairing = asyncio.ensure_future(COMMANDS["pair"](options, output))
        if end == "Ctrl-C":
            await until(lambda: "does A0:AB" in capsys.readouterr().err, "the prompt")
            pairing.cancel()
        await asyncio.wait({pairing}, timeout=10)
        assert pairing.done()
        assert pairing.cancelled() or isinstance(pairing.exception(), PairingTimedOut)
        assert not any(PAD.path_segment in path for path in fake.objects)


def test_a_bus_that_does_not_exist_is_named(
    tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    address = f"unix:path={tmp_path}/missing"
    assert cli.main(["--bus", address, "adapters"]) == 1
    assert f"{address}: No such file or directory" in capsys.readouterr().err


async def test_a_table_survives_a_latin_1_terminal_and_has_no_address_as_a_name(
    private_bus_address: str,
) -> None:
    async with FakeBluez.on_bus(private_bus_address) as fake:
        hci0 = fake.add_adapter(ADAPTER)
        fake.add_device(hci0, PAD, Alias="Küche リモコン")
        fake.add_device(hci0, ADAPTER, Alias=ADAPTER.dashes.upper())
        command = ("-m", "bluezclient", "--bus", private_bus_address, "devices")
        environment = {**os.environ, "PYTHONIOENCODING": "latin-1", "COLUMNS": "200"}
        process = await asyncio.create_subprocess_exec(
            sys.executable, *command, stdout=PIPE, env=environment
        )
        shown = (await process.communicate())[0].decode("latin-1")
    assert (process.returncode, "Küche ????" in shown) == (0, True)
    assert ADAPTER.dashes.upper() not in shown


async def test_adapters_shows_a_block_that_bluetoothd_has_forgotten(
    private_bus_address: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """After a refused attempt to switch the radio on, its PowerState is "off"."""
    (tmp_path / "rfkill0").mkdir()
    for name, text in {"type": "bluetooth", "name": "hci0", "soft": "1", "hard": "0"}.items():
        (tmp_path / "rfkill0" / name).write_text(text)
    monkeypatch.setattr(with_blocks, "__defaults__", (tmp_path,))
    async with FakeBluez.on_bus(private_bus_address) as fake:
        fake.add_adapter(ADAPTER, Powered=False, PowerState="off")
        assert "blocked (rfkill)" in await run("--bus", private_bus_address, "adapters")
