"""`harness.vm.console` finds the kernel's errors in the output of the console."""

from __future__ import annotations

import pytest

from harness.vm import console

QUIET = """\
[    1.197895] mtrr: your CPUs had inconsistent fixed MTRR settings
[   12.345678] hid-generic 0005:1209:0001.0001: input,hidraw0: BLUETOOTH HID v1.00 Keyboard
[   13.000000] systemd-udevd[88]: Using default interface naming scheme
"""

ERRORS = {
    "a null pointer": "[ 22.1] BUG: kernel NULL pointer dereference, address: 0000000000000008",
    "an oops": "[ 22.2] Oops: 0000 [#1] SMP PTI",
    "a panic": "[ 22.3] Kernel panic - not syncing: Fatal exception",
    "an assertion": "[ 22.4] kernel BUG at mm/slub.c:4321!",
    "a protection fault": "[ 22.5] Oops: general protection fault, probably for non-canonical",
    "no memory": "[ 22.6] Out of memory: Killed process 812 (containerd) total-vm:1234kB",
    "a hung task": "[242.7] INFO: task bluetoothd:311 blocked for more than 120 seconds.",
    "a stalled cpu": "[ 62.8] rcu: INFO: rcu_preempt detected stalls on CPUs/tasks:",
    "a soft lockup": "[ 62.9] watchdog: BUG: soft lockup - CPU#0 stuck for 26s! [python3:9]",
}


@pytest.mark.parametrize("line", ERRORS.values(), ids=ERRORS.keys())
def test_an_error_is_found_with_the_lines_around_it(line: str) -> None:
    output = f"{QUIET}{line}\n[ 23.0] Call Trace:\n[ 23.1]  hci_rx_work\n"
    excerpt = console.find_kernel_error(output)
    assert line in excerpt
    assert "hci_rx_work" in excerpt
    assert "systemd-udevd" in excerpt


@pytest.mark.parametrize("text", ["", QUIET], ids=["empty", "quiet"])
def test_no_error_is_found_in_normal_output(text: str) -> None:
    assert console.find_kernel_error(text) == ""


def test_only_the_first_error_is_returned() -> None:
    text = f"{ERRORS['an oops']}\n" + "filler\n" * 100 + f"{ERRORS['a panic']}\n"
    assert "Fatal exception" not in console.find_kernel_error(text)


def test_tail_returns_the_last_lines() -> None:
    assert console.tail("a\nb\nc\n", 2) == "b\nc"
