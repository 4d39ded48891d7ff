"""The image's bluetoothd refuses to start beside another one, and for no other L2CAP socket."""

import socket
from pathlib import Path

import pytest

from harness.containers.sandbox import BLUETOOTHD_CAPABILITIES, Pod
from harness.scenario import media_bus
from harness.vm.daemon import Daemon, DaemonError

pytestmark = [pytest.mark.lab, pytest.mark.timeout(600), pytest.mark.usefixtures("virtual_radios")]


@pytest.mark.parametrize("mode", ["dual", "le"])
def test_it_does_not_start_beside_another_bluetoothd(mode, tmp_path, logs):
    (tmp_path / "main.conf").write_text(f"[General]\nControllerMode={mode}\n")
    pod = Pod.create(tmp_path)
    with media_bus.bluetoothd(pod, logs, config_map=tmp_path):
        command = pod.command("start-bluetoothd", capabilities=BLUETOOTHD_CAPABILITIES)
        second = Daemon("second", command, logs)
        second.launch()
        with pytest.raises(DaemonError, match="another program on this node uses Bluetooth"):
            second.wait_until(lambda: False, "end")


def test_it_starts_beside_the_module_rfcomm_and_a_program_on_another_port(tmp_path, logs):
    assert Path("/sys/module/rfcomm").exists()
    pod = Pod.create(tmp_path)
    with socket.socket(socket.AF_BLUETOOTH, socket.SOCK_SEQPACKET, socket.BTPROTO_L2CAP) as other:
        other.bind((socket.BDADDR_ANY, 0x1001))
        with media_bus.bluetoothd(pod, logs):
            assert not (pod.bus / "refused").exists()
