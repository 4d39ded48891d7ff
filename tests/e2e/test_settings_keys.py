"""The operator's table of keys, against the real bluetoothd and the files that come with it."""

import re
from pathlib import Path

import pytest
from bluetooth_operator.settings.defaults import content
from bluetooth_operator.settings.known_keys import KEYS, MAIN, Key
from bluetooth_operator.settings.validation import Settings, check

from harness.bluetooth.radio import Bluetoothd

pytestmark = pytest.mark.lab
# Each key takes the first of these that the table accepts. Numbers are tried at both ends.
TEXTS = (
    "dual",
    "always",
    "never",
    "basic",
    "both",
    "auto",
    "off",
    "true",
    "0x000100",
    "1",
    "false",
)


def accepted(spell, end):
    for text in ("?", *TEXTS):
        try:
            return spell(text) if text != "?" else spell(text) and "0123456789abcdef" * 2
        except ValueError as error:
            if limits := re.fullmatch(r"a number from (\S+) to (\S+)", str(error)):
                return limits[end]
    return spell("110a")


@pytest.mark.parametrize("end", [1, 2], ids=["least", "most"])
def test_bluetoothd_knows_each_key_and_accepts_its_value(logs, system_bus, virtual_radios, end):
    values = {key: accepted(spell, end) for key, spell in KEYS.items() if key.name != "Privacy"}
    values |= {key: "false" for key in values if key.name in ("AutoEnable", "KernelExperimental")}
    values[Key(MAIN, "General", "Testing")] = "true"  # or it does not read Security
    with Bluetoothd(logs, content(MAIN, Settings(values))) as daemon:
        log = daemon.daemon.output()
    complaints = (
        "Unknown (?:key|group)|Parsing .* failed|not integer|out of range|Invalid (?:val|mode)"
    )
    assert re.findall(f".*(?:{complaints}).*", log) == []
    read = set(re.findall(r"parse_c\w+\(\) (\w+)\.(\w+) = ", log))
    # bluetoothd does not log these.
    silent = {key[1:] for key in values if key.group == "Policy" or key.name == "MaxTxPower"}
    assert {key[1:] for key in values if key.file == MAIN} - read == silent


@pytest.mark.parametrize("name", ["main.conf", "input.conf"])
def test_the_table_has_each_key_in_the_file_of_the_distribution(name):
    text = re.sub(r"(?m)^#(?=\w+ ?=)", "", Path("/etc/bluetooth", name).read_text())
    settings = check({name: text.encode()})
    assert settings.values
    assert [problem for problem in settings.problems if "no such key" in problem] == []
