"""In a container without the host's network, bluezclient.kernel says once that it sees nothing."""

import asyncio
import errno
from unittest.mock import Mock

import pytest
from bluezclient import State, _hci
from bluezclient.kernel import RadioFaults, RadioWatch, _radios, kernel_radios, unresponsive_radios


async def watch_for_a_minute():
    watch = RadioWatch(State, Mock())
    with pytest.raises(TimeoutError):
        await asyncio.wait_for(watch.run(), 60)
    return watch.faults() != RadioFaults()


@pytest.mark.looptime
@pytest.mark.parametrize("ask", [unresponsive_radios, watch_for_a_minute])
async def test_there_is_one_warning_and_no_fault(ask, monkeypatch, caplog):
    _radios._warn_once.cache_clear()
    refusal = OSError(errno.EAFNOSUPPORT, "Address family not supported by protocol")
    monkeypatch.setattr(_hci, "open_socket", Mock(side_effect=refusal))
    assert not await ask()
    assert "the host's network" in caplog.text
    assert (kernel_radios(), len(caplog.records)) == ({}, 1)


def test_a_strict_caller_can_tell_a_refusal_from_a_kernel_without_bluetooth(monkeypatch, caplog):
    _radios._warn_once.cache_clear()
    errors = [OSError(errno.EAFNOSUPPORT, "not supported"), OSError(errno.EPERM, "not permitted")]
    monkeypatch.setattr(_hci, "open_socket", Mock(side_effect=errors))
    assert kernel_radios(strict=True) == {}
    with pytest.raises(PermissionError):
        kernel_radios(strict=True)
    assert not caplog.records
