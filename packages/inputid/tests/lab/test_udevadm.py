"""inputid returns the same properties as the real udevadm, with the rules of 252 and of 253."""

from __future__ import annotations

import os
import subprocess
from collections.abc import Callable, Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from pathlib import Path
from random import Random

import pytest

from inputid import Capabilities, explain, properties

from ..devices import DEVICES
from .bookworm import PLACE as BOOKWORM_ROOT
from .fakesysfs import FakeSysfs
from .oracle import Udevadm, build_preload
from .uinput import Device, representable
from .vectors import random_capabilities, shrink

pytestmark = pytest.mark.lab

RANDOM_COUNT = 300

Print = Callable[[str], None]


@pytest.fixture(scope="module", autouse=True)
def _udevd_paused() -> Iterator[None]:
    """Keep udevd from processing hundreds of devices that exist for a moment only."""
    subprocess.run(["udevadm", "control", "--stop-exec-queue"], check=True)
    yield
    subprocess.run(["udevadm", "control", "--start-exec-queue"], check=True)
    # The queued events take up to minutes, and the devices of the next test would wait behind them.
    subprocess.run(["udevadm", "settle", "--timeout=300"], check=True)


@pytest.fixture(scope="module")
def preload(tmp_path_factory: pytest.TempPathFactory) -> Path:
    return build_preload(tmp_path_factory.mktemp("preload"))


@pytest.fixture(scope="module")
def report(request: pytest.FixtureRequest) -> Print:
    """Return a function that prints a line even if the test passes."""
    capture = request.config.pluginmanager.getplugin("capturemanager")

    def report(line: str) -> None:
        with capture.global_and_fixture_disabled():
            print(f"\n{line}", flush=True)

    return report


def release_of(command: Sequence[str]) -> int:
    done = subprocess.run(command, capture_output=True, text=True, check=True)
    return int(done.stdout.split()[0].split("~")[0])


@pytest.fixture(scope="module")
def oracles(preload: Path, report: Print) -> list[Udevadm]:
    """Return the udevadm of the VM and that of Debian bookworm."""
    newest = release_of(["udevadm", "--version"])
    oldest = release_of(["chroot", str(BOOKWORM_ROOT), "/bin/udevadm", "--version"])
    assert newest > 253
    assert oldest == 252
    report(f"comparing with udevadm of systemd {newest} and {oldest}")
    return [Udevadm(newest, preload), Udevadm(oldest, preload, BOOKWORM_ROOT)]


@pytest.fixture(scope="module")
def seed() -> int:
    """Return the seed that conftest.py printed. Set INPUTID_SEED to it to repeat a run."""
    return int(os.environ["INPUTID_SEED"])


@contextmanager
def registered(wanted: Sequence[Capabilities]) -> Iterator[list[Device]]:
    """Register a device for each of the capabilities.

    Threads remove the devices, because the kernel waits for its own readers at each removal.
    """
    devices: list[Device] = []
    try:
        devices.extend(Device(capabilities) for capabilities in wanted)
        yield devices
    finally:
        with ThreadPoolExecutor(16) as pool:
            list(pool.map(Device.close, devices))


def inputid_lines(capabilities: Capabilities, systemd: int) -> list[str]:
    return [f"{name}={value}" for name, value in properties(capabilities, systemd).items()]


def differs(udevadm: Udevadm, capabilities: Capabilities) -> bool:
    wanted = representable(capabilities)
    with registered([wanted]) as (device,):
        lines = udevadm.query([device.sysfs])[device.sysfs]
    return lines != inputid_lines(wanted, udevadm.release)


def difference(udevadm: Udevadm, name: str, capabilities: Capabilities) -> str:
    """Describe a difference by the smallest capabilities that cause it."""
    minimal = representable(shrink(capabilities, lambda smaller: differs(udevadm, smaller)))
    with registered([minimal]) as (device,):
        udevadm_lines = udevadm.query([device.sysfs])[device.sysfs]
    lines = [
        f"{name}: systemd {udevadm.release} returns {udevadm_lines}",
        f"  inputid returns {inputid_lines(minimal, udevadm.release)}",
        f"  minimal example: {minimal.to_json()}",
    ]
    lines += [f"    {step}" for step in explain(minimal, udevadm.release) if step.added]
    return "\n".join(lines)


def compare(oracles: Sequence[Udevadm], named: dict[str, Capabilities]) -> str:
    """Register all devices, read them back, and compare inputid with each udevadm.

    Returns a summary, and fails with a description of the first differences.
    """
    wanted = [representable(capabilities) for capabilities in named.values()]
    unequal: list[tuple[Udevadm, str, Capabilities]] = []
    with registered(wanted) as devices:
        for capabilities, device in zip(wanted, devices, strict=True):
            assert Capabilities.from_sysfs(device.sysfs) == capabilities
            assert Capabilities.from_node(device.node) == capabilities
        for udevadm in oracles:
            results = udevadm.query([device.sysfs for device in devices]).values()
            unequal += [
                (udevadm, name, capabilities)
                for name, capabilities, lines in zip(named, wanted, results, strict=True)
                if lines != inputid_lines(capabilities, udevadm.release)
            ]
    assert not unequal, "\n".join(difference(*arguments) for arguments in unequal[:5])
    return f"{len(named)} devices, {len(oracles)} udevadm, all properties equal"


@pytest.mark.timeout(600)
def test_real_devices_have_the_properties_of_udevadm(oracles: list[Udevadm], report: Print) -> None:
    report(
        compare(oracles, {real_device.name: real_device.capabilities() for real_device in DEVICES})
    )


@pytest.mark.timeout(900)
def test_random_devices_have_the_properties_of_udevadm(
    oracles: list[Udevadm], seed: int, report: Print
) -> None:
    rng = Random(seed)
    report(compare(oracles, {f"random {n}": random_capabilities(rng) for n in range(RANDOM_COUNT)}))


# A device, and for each attribute a text on which its classes depend.
BASE = {
    "ev": b"b\n",
    "key": b"7fdb000000000000 0 0 0 0\n",
    "abs": b"3003f\n",
    "rel": b"0\n",
    "properties": b"0\n",
    "bustype": b"0003\n",
}
MOUSE = {"ev": b"7\n", "key": b"ff0000 0 0 0 0\n", "abs": b"0\n", "rel": b"3\n"}
TOUCH = {"key": b"400 0 0 0 0 0\n", "abs": b"3\n"}
TEXTS = (
    *(b"%s", b"%s\n", b"%s\n\n", b"%s\r\n", b"0x%s", b"0X%s", b"+%s", b"-%s"),
    *(
        b" %s",
        b"\n%s",
        b"%s ",
        b"%s  ",
        b"%s\t",
        b"%szz",
        b"zz%s",
        b"%s\n%s",
        b"%s_0",
        b"0b%s",
        b"0o%s",
    ),
    *(b"%s\0", b"%s\0zz", b"%s\n\0", b"\0%s", b"%s %s\0 %s", b"0000000000000000000%s"),
    *(b"1fffffffffffffff%s", b"%s zz", b"%s zz 0 %s", b"zz %s", b"%s %s %s", b"\xff%s"),
    *(b"", b"\n", b"\0", b"-0", b"0x", b"zz", b" ", b"\xff\xfe"),
)
# Whitespace other than a space before a word: systemd 252 and 257 accept it, 262 does not.
WHITESPACE = (b"\t%s", b"\v%s", b"\f%s", b"\r%s", b"\n\t%s", b"\n\r%s")
TARGETS: tuple[tuple[str, bytes, dict[str, bytes]], ...] = (
    ("abs", b"3", TOUCH),
    ("key", b"3", {}),
    ("properties", b"2", {}),
    ("properties", b"22", {}),
    ("ev", b"3", {}),
    ("rel", b"100", {"ev": b"5\n", "key": b"0\n", "abs": b"0\n"}),
    ("bustype", b"18", MOUSE),
)


def invalid(texts: Sequence[bytes]) -> list[dict[str, bytes]]:
    """Return devices with each of the texts in each attribute."""
    return [
        BASE | extra | {name: text.replace(b"%s", good)}
        for name, good, extra in TARGETS
        for text in texts
    ]


def incomplete() -> list[dict[str, bytes]]:
    """Return devices without one of the attributes."""
    return [
        {name: text for name, text in (BASE | extra).items() if name != missing}
        for missing, _, extra in TARGETS
        if missing != "ev"
    ]


def texts_of(capabilities: Capabilities) -> dict[str, bytes]:
    """Return the attribute texts that sysfs shows for a device with these capabilities."""
    form = capabilities.to_mapping()
    texts = {name: str(form.get(name, "0")).encode() + b"\n" for name in BASE if name in form}
    texts["ev"] = str(form.get("ev", "0")).encode()
    texts["properties"] = str(form.get("props", "0")).encode()
    texts["bustype"] = b"%04x\n" % capabilities.bustype
    return texts


def compare_texts(udevadm: Udevadm, folder: Path, cases: Sequence[dict[str, bytes]]) -> str:
    """Compare inputid with udevadm on a fake /sys that holds devices with these texts."""
    sysfs = FakeSysfs(folder / "sys")
    paths = [sysfs.add(case) for case in cases]
    results = udevadm.query(paths, sysfs.root)
    unequal = []
    for path, case in zip(paths, cases, strict=True):
        copy = sysfs.root / path.relative_to("/sys")
        lines = inputid_lines(Capabilities.from_sysfs(copy, word_bits=64), udevadm.release)
        if results[path] != lines:
            unequal.append(f"{case}\n  udevadm {results[path]}\n  inputid {lines}")
    assert not unequal, "\n".join(unequal[:5])
    return f"{len(cases)} devices in a fake /sys, systemd {udevadm.release}, all properties equal"


@pytest.mark.timeout(600)
@pytest.mark.parametrize("index", [0, 1], ids=["newest", "252"])
def test_invalid_attributes_are_read_as_by_udevadm(
    oracles: list[Udevadm], index: int, tmp_path: Path, report: Print
) -> None:
    texts = (*TEXTS, *WHITESPACE) if index == 0 else TEXTS
    report(compare_texts(oracles[index], tmp_path, invalid(texts) + incomplete()))


def test_udevadm_252_accepts_whitespace_that_inputid_refuses(
    oracles: list[Udevadm], tmp_path: Path
) -> None:
    sysfs = FakeSysfs(tmp_path / "sys")
    plain = [sysfs.add(case) for case in invalid([b"%s"] * len(WHITESPACE))]
    indented = [sysfs.add(case) for case in invalid(WHITESPACE)]
    results = oracles[1].query([*plain, *indented], sysfs.root)
    assert [results[path] for path in indented] == [results[path] for path in plain]


@pytest.mark.timeout(600)
@pytest.mark.parametrize("index", [0, 1], ids=["newest", "252"])
def test_capabilities_that_no_kernel_registers_have_the_properties_of_udevadm(
    oracles: list[Udevadm], index: int, tmp_path: Path, seed: int, report: Print
) -> None:
    # For example codes without their event type, or KEY_RESERVED.
    rng = Random(seed + 1)
    cases = [texts_of(random_capabilities(rng)) for _ in range(RANDOM_COUNT)]
    report(compare_texts(oracles[index], tmp_path, cases))
