"""What becomes of each line of the ConfigMap bluetoothd."""

from dataclasses import replace

import pytest
from bluetooth_operator.doctor import bluetoothd_checks
from bluetooth_operator.doctor.facts import Facts, NodeFiles
from bluetooth_operator.plan.radios.adapters import adapters
from bluetooth_operator.settings import files
from bluetooth_operator.settings.defaults import GAMEPAD, content, timing
from bluetooth_operator.settings.validation import Settings, check
from bluezclient.storage import parse_key_file


def written(settings):
    """Each value that bluetoothd reads, as `FILE GROUP KEY=VALUE`."""
    return {
        f"{file} {group} {key}={value}"
        for file in ("main.conf", "input.conf")
        for group, values in parse_key_file(content(file, settings).encode()).items()
        for key, value in values.items()
    }


DEFAULTS = {
    "main.conf General FastConnectable=true",
    "main.conf Policy AutoEnable=false",
    "input.conf General ClassicBondedOnly=true",
    "input.conf General UserspaceHID=persist",
}


def test_without_a_config_map_bluetoothd_has_the_defaults_and_the_kernel_its_intervals():
    assert written(Settings()) == DEFAULTS


UNDERSTOOD = {
    "[LE]\nConnectionLatency=24  # 30 ms": "main.conf LE ConnectionLatency=24",
    "[General]\nFastConnectable=False": "main.conf General FastConnectable=false",
    "[General]\nNameResolving = off ; slow": "main.conf General NameResolving=false",
    "[le] # low energy\nconnectionlatency=2": "main.conf LE ConnectionLatency=2",
    '[LE]\nConnectionLatency="2"': "main.conf LE ConnectionLatency=2",
    "[General]\nConnectionLatency=0x10": "main.conf LE ConnectionLatency=16",
    "ControllerMode='BREDR'": "main.conf General ControllerMode=bredr",
    "[General]\nUserspaceHID=Yes": "input.conf General UserspaceHID=true",
    "[br]\nIdleTimeout=900": "main.conf BR IdleTimeout=900",
    "[General]\nName=Küche #2": "main.conf General Name=Küche #2",
    "[General]\nName=TV\xa0👩\u200d💻": "main.conf General Name=TV\xa0👩\u200d💻",
    "[Policy]\nReconnectIntervals=1, 2 ,4": "main.conf Policy ReconnectIntervals=1,2,4",
    "[LE]\nConnectionLatency=1\nConnectionLatency=2": "main.conf LE ConnectionLatency=2",
}


@pytest.mark.parametrize("encoding", ["utf-8", "utf-8-sig"])
@pytest.mark.parametrize("end", ["\n", " \r\n"])
@pytest.mark.parametrize(("text", "expected"), UNDERSTOOD.items())
def test_a_line_with_one_clear_meaning_is_written_as_bluetoothd_wants_it(
    text, expected, end, encoding
):
    settings = check({"main.conf": f"{text}\n".replace("\n", end).encode(encoding)})
    assert (written(settings) - DEFAULTS, settings.problems) == ({expected}, ())


# A line after [General] in main.conf -> the start of the reason.
LEFT_OUT = {
    "justworksrepairing=always": "Any device in range could replace a key",
    "JustWorksRepairing='Confirm'": "Any device in range could replace a key",
    "classicbondedonly=No": "Other devices in range could send input",
    "ClassicBondedOnly=": "ClassicBondedOnly must be true or false",
    "LEAutoSecurity=0": "LE devices could send input",
    "UserspaceHID=off": "The operator would not find",
    "AlwaysPairable=1 # for a moment": "Only a PairingRequest",
    "Client=false": "bluetoothd reads the input",
    "TemporaryTimeout=0x0": "No new device",
    "AutoEnable=true": "The operator switches each radio on",
    "AutoEnable=false": "The operator switches each radio on",
    "privacy=device": "Set spec.privacy",
    "FastConnectable=maybe": "FastConnectable must be true or false",
    "MaxConnectionInterval=30ms": "MaxConnectionInterval must be a number from 6 to 3200",
    "MaxConnectionInterval=5": "MaxConnectionInterval must be a number from 6 to 3200",
    "MaxConnectionInterval=024": "MaxConnectionInterval must be a number from 6 to 3200",
    "IdleTimeout=900": "Put it into [BR] of main.conf or [General] of input.conf",
    "FastConectable=true": "bluetoothd has no such key",
    "Name=C:\\Users": "Name must be a text in UTF-8",
    "IdleTimeout: 30": "Write KEY=VALUE",
    "[LE": "Write KEY=VALUE",
    "[Low Energy]": "Write KEY=VALUE",
}


@pytest.mark.parametrize(("line", "reason"), LEFT_OUT.items())
def test_any_other_line_is_left_out_and_reported_and_hides_no_default(line, reason):
    settings = check({"main.conf": f"# mine\n[General]\n{line}\nDebugKeys=false".encode()})
    assert written(settings) == {*DEFAULTS, "main.conf General DebugKeys=false"}
    (problem,) = settings.problems
    assert problem.startswith(f'Line 3 of main.conf, "{line}", is left out. {reason}')


@pytest.mark.parametrize("encoding", ["utf-16", "utf-16-le"])
def test_an_entry_in_utf_16_is_reported_once_and_hides_no_other_entry(encoding):
    main = "[General]\nFastConnectable=true\n".encode(encoding)
    settings = check({"main.conf": main, "input.conf": b"[General]\nIdleTimeout=30"})
    assert settings.problems == ('The entry "main.conf" is left out. Save it as text in UTF-8.',)
    assert written(settings) - DEFAULTS == {"input.conf General IdleTimeout=30"}


def test_an_entry_with_another_name_is_reported():
    assert check({"main.cfg": b"DebugKeys=true"}) == Settings(
        {},
        (
            'The entry "main.cfg" is left out. Name it main.conf, input.conf or gamepadIdleTimeoutSeconds.',
        ),
    )


# The user's minimum and maximum -> those of gamepads, and those of other devices.
INTERVALS = {
    ("", "24"): ((7, 24), (24, 24)),
    ("", "12"): ((7, 12), (12, 12)),
    ("", "6"): ((6, 6), (6, 6)),
    ("6", ""): ((6, 9), (6, 40)),
    ("50", ""): ((50, 50), (50, 50)),
    ("10", "20"): ((10, 20), (10, 20)),
    ("20", "10"): ((7, 9), ()),
}


@pytest.mark.parametrize(("chosen", "expected"), INTERVALS.items())
def test_an_interval_of_the_user_wins_and_no_minimum_is_above_its_maximum(chosen, expected):
    ends = dict(zip(("MinConnectionInterval", "MaxConnectionInterval"), chosen, strict=True))
    settings = check({"main.conf": "\n".join(f"{k}={v}" for k, v in ends.items() if v).encode()})
    group = parse_key_file(content("main.conf", settings).encode()).get("LE", {})
    others = tuple(int(group[end]) for end in ends if end in group)
    assert (timing(settings, GAMEPAD)[:2], others) == expected
    assert len(settings.problems) == (0 if others else 2)


def test_a_pod_keeps_the_settings_of_its_start_when_the_privacy_changes(tmp_path):
    volume = tmp_path / "volume"
    (volume / "..data").mkdir(parents=True)
    (volume / "..data/main.conf").write_text("KeySize=16")
    (volume / "main.conf").symlink_to("..data/main.conf")
    files.begin(tmp_path, volume)
    (volume / "main.conf").write_text("KeySize=7\nnonsense")
    files.write(tmp_path, "device")
    found = parse_key_file((tmp_path / "settings/main.conf").read_bytes())
    assert (found["GATT"], found["General"]["Privacy"]) == ({"KeySize": "16"}, "device")
    assert files.read(tmp_path).problems == ()


def test_the_adapter_stays_ready_and_it_and_doctor_show_the_line(build):
    settings = check({"input.conf": b"[General]\nIdleTimeout=15 min"})
    (write,) = adapters(replace(build.world(), settings=settings))
    ready, ignored = write.status.conditions
    (finding,) = bluetoothd_checks.settings(
        Facts(node="n", files=NodeFiles(settings=settings.problems))
    )
    assert (ready.holds, ignored.type, finding.status) == (True, "SettingsIgnored", "problem")
    for text in (ignored.message, finding.text):
        assert 'Line 2 of input.conf, "IdleTimeout=15 min", is left out.' in text
