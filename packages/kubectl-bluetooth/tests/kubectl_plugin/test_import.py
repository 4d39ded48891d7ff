"""What `import` reads in a folder of BlueZ, what it skips, and what it adds to a cluster."""

import base64
import os

import pytest
from kubectl_bluetooth.cluster.stored_keys import BLOCKED, Objects
from kubectl_bluetooth.commands.keys import bluez_folder, bluez_info, import_plan
from kubectl_bluetooth.problem import Problem

RADIO, OLD_RADIO, PAD = "04:4A:69:66:92:27", "00:1A:7D:DA:71:13", "E0:AB:51:33:B7:12"
RADIO_NAME, NAME = (it.lower().replace(":", "-") for it in (RADIO, PAD))
KEY = "0123456789ABCDEF" * 2
CLASSIC = f"[General]\nName=Pad\nClass=0x002508\n\n[LinkKey]\nKey={KEY}\nType=4\nPINLength=0\n"
IDENTITY = f"[General]\nIdentityResolvingKey={KEY}\n"


def write(root, files):
    for name, text in files.items():
        (root / name).parent.mkdir(parents=True, exist_ok=True)
        (root / name).write_text(text)
    return bluez_folder.read(root)


def test_a_bond_has_its_files_and_its_cache_but_no_copies_and_no_links(tmp_path):
    (tmp_path / RADIO / PAD).mkdir(parents=True)
    (tmp_path / RADIO / PAD / "ccc").symlink_to(__file__)
    names = ("info", "attributes", "info.ABC123", "info~")
    files = {f"{RADIO}/{PAD}/{name}": CLASSIC for name in names}
    found = write(tmp_path, files | {f"{RADIO}/cache/{PAD}": "records", f"{RADIO}/settings": ""})
    (bond,) = found.bonds
    assert (sorted(bond.files), found.skipped) == (["attributes", "cache", "info"], [])
    assert KEY not in repr(found)


SKIPPED = {
    "it has no key (Lamp)": {f"{RADIO}/{PAD}/info": "[General]\nName=Lamp\n"},
    "it has no key.": {f"{RADIO}/{PAD}/attributes": "1"},
    "pairs by cable": {f"{RADIO}/{PAD}/info": "[General]\nCablePairing=true\n"},
    "line 9 is damaged": {f"{RADIO}/{PAD}/info": f"{CLASSIC}{KEY}\n"},
    "too large": {f"{RADIO}/{PAD}/info": CLASSIC, f"{RADIO}/cache/{PAD}": "#" * 600_000},
    "without an address of its own": {f"static-{RADIO}/{PAD}/info": CLASSIC},
    "not the folder of a device": {f"{RADIO}/{PAD}.bak/info": CLASSIC},
    "not the folder of a radio": {"mesh/node": ""},
    "no identity key": {f"{RADIO}/identity": "[General]\n"},
}


@pytest.mark.parametrize(("reason", "files"), SKIPPED.items(), ids=SKIPPED)
def test_each_skipped_entry_is_named_with_its_reason_and_without_a_key(tmp_path, reason, files):
    found = write(tmp_path, files)
    (sentence,) = found.skipped
    assert (found.bonds, reason in sentence, KEY in sentence) == ([], True, False)
    assert str(tmp_path) in sentence


@pytest.mark.parametrize(("name", "said"), [("missing", "cannot be read"), (RADIO, "of one radio")])
def test_a_wrong_folder_is_an_error(tmp_path, name, said):
    write(tmp_path, {f"{RADIO}/settings": ""})
    with pytest.raises(Problem, match=said):
        bluez_folder.read(tmp_path / name)


@pytest.mark.parametrize(
    ("line", "kind"),
    [
        ("Class=0x002540", "keyboard"),
        ("Class=0x0025c0", "keyboard"),
        ("Class=0x002580", "mouse"),
        ("Class=0x002508", "gamepad"),
        ("Class=0x00050c", "remote"),
        ("Class=0x240404", "audio"),
        ("Appearance=0x03c1", "keyboard"),
        ("Appearance=0x03c4", "gamepad"),
        ("Services=00001812-0000-1000-8000-00805f9b34fb;", "input"),
        ("Class=many", ""),
    ],
)
def test_the_kind_of_a_device(line, kind):
    assert bluez_info.kind(bluez_info.parse(f"[General]\n{line}\n".encode())) == kind


@pytest.mark.parametrize(
    ("text", "mode"),
    [("#Privacy = device", ""), ("Privacy = on", "network"), ("Privacy=device\r", "device"), ("Privacy=off", "")],
)  # fmt: skip
def test_the_privacy_of_the_nodes_bluetoothd(tmp_path, text, mode):
    (tmp_path / "main.conf").write_text(f"[General]\n{text}\n")
    assert bluez_folder.privacy(tmp_path / "main.conf") == mode


def known(name=NAME, **metadata):
    return {name: {"metadata": {"name": name, **metadata}, "spec": {}, "data": {}}}


# The cluster and the radios -> the radio whose bond is offered, and a reason for another.
OFFERS = {
    "the newer bond": (Objects(), (), [RADIO_NAME], "is newer"),
    "that of the radio which is there": (Objects(), ["00-1a-7d-da-71-13"], ["00-1a-7d-da-71-13"], "another radio"),
    "none over a key": (Objects(secrets=known(f"bluetooth-bond-{NAME}")), (), [], "has a key of it"),
    "none while it is unpaired": (Objects(peripherals=known(deletionTimestamp="now")), (), [], "being unpaired"),
}  # fmt: skip


@pytest.mark.parametrize(("cluster", "radios", "offered", "reason"), OFFERS.values(), ids=OFFERS)
def test_which_bond_of_a_device_is_offered(tmp_path, cluster, radios, offered, reason):
    write(tmp_path, {f"{radio}/{PAD}/info": CLASSIC for radio in (RADIO, OLD_RADIO)})
    os.utime(tmp_path / OLD_RADIO / PAD / "info", (0, 0))
    bonds, skipped = import_plan.offered(bluez_folder.read(tmp_path).bonds, cluster, radios)
    assert [bond.radio for bond in bonds] == offered
    assert (len(skipped), reason in skipped[0]) == (2 - len(offered), True)


def test_the_block_the_alias_and_the_privacy_come_along(tmp_path):
    info = CLASSIC.replace("Name", "Blocked=true\nAlias=\\sKüche\x1b\nName")
    found = write(tmp_path, {f"{RADIO}/{PAD}/info": info, f"{RADIO}/identity": IDENTITY})
    new, notes = import_plan.objects(found.bonds, {NAME}, found.identities, "device", Objects())
    spec = {"alias": "Küche", "trusted": False, "sharedWithNode": True}
    assert (new.peripherals[NAME]["spec"], notes) == (spec, [])
    assert new.adapters[RADIO_NAME]["spec"] == {"privacy": "device"}
    bond, identity = new.secrets.values()
    assert bond["metadata"]["annotations"][BLOCKED] == "true"
    assert base64.b64decode(identity["data"]["identity"]).decode() == IDENTITY


@pytest.mark.parametrize(
    ("cluster", "note"),
    [
        (Objects(adapters=known(RADIO_NAME)), "set spec.privacy"),
        (Objects(secrets=known(f"bluetooth-identity-{RADIO_NAME}")), "its own identity key"),
        (Objects(peripherals=known()), "its own settings"),
    ],
)
def test_nothing_that_the_cluster_has_is_changed(tmp_path, cluster, note):
    found = write(tmp_path, {f"{RADIO}/{PAD}/info": CLASSIC, f"{RADIO}/identity": IDENTITY})
    new, (said,) = import_plan.objects(found.bonds, {NAME}, found.identities, "device", cluster)
    assert note in said
    for part in ("adapters", "peripherals", "secrets"):
        assert not getattr(new, part).keys() & getattr(cluster, part).keys()


@pytest.mark.parametrize(
    "text",
    [f"\ufeff{CLASSIC}", CLASSIC.replace("\n", " \n"), CLASSIC.replace("Key=", "Key=0x")],
    ids=["BOM", "spaces", "0x"],
)
def test_a_file_that_was_edited_for_a_dual_boot_is_stored_as_bluetoothd_writes_it(tmp_path, text):
    (bond,) = write(tmp_path, {f"{RADIO}/{PAD}/info": text}).bonds
    assert bond.files["info"].decode() == CLASSIC


@pytest.mark.parametrize("line", ["Privacy=Device", "privacy=device", 'Privacy="device"'])
def test_a_spelling_that_bluetoothd_ignores_leaves_privacy_off(tmp_path, line):
    (tmp_path / "main.conf").write_text(f"[General]\n{line}\n")
    assert bluez_folder.privacy(tmp_path / "main.conf") == ""


@pytest.mark.parametrize("encoding", ["utf-16", "utf-16-le"])
def test_files_in_utf_16_are_refused_with_that_cause(tmp_path, encoding):
    (tmp_path / "main.conf").write_text("[General]\nPrivacy=device\n", encoding)
    with pytest.raises(Problem, match="is not text in UTF-8"):
        bluez_folder.privacy(tmp_path / "main.conf")
    with pytest.raises(ValueError, match="line 1 is not text in UTF-8"):
        bluez_info.parse(CLASSIC.encode(encoding))


def test_a_second_radio_without_bonds_gets_the_same_privacy(tmp_path):
    found = write(tmp_path, {f"{RADIO}/{PAD}/info": CLASSIC, f"{RADIO}/identity": IDENTITY})
    radios = {RADIO_NAME, "00-1a-7d-da-71-13"}
    new, _ = import_plan.objects(found.bonds, (), found.identities, "device", Objects(), radios)
    assert {name: it["spec"]["privacy"] for name, it in new.adapters.items()} == dict.fromkeys(
        radios, "device"
    )


@pytest.mark.parametrize("name", [RADIO, f"{RADIO}/{PAD}", f"{RADIO}/cache"])
def test_nothing_is_read_through_a_link_to_a_folder(tmp_path, name):
    write(tmp_path / "copy", {f"{RADIO}/{PAD}/info": CLASSIC, f"{RADIO}/cache/{PAD}": "records"})
    link = tmp_path / "copy" / name
    link.symlink_to(link.rename(tmp_path / "elsewhere"))
    found = bluez_folder.read(tmp_path / "copy")
    expected = [["info"]] if name.endswith("cache") else []
    assert [list(bond.files) for bond in found.bonds] == expected


def test_a_huge_main_conf_is_refused_with_the_limit(tmp_path):
    with (tmp_path / "main.conf").open("w") as file:
        file.truncate(2**20 + 1)
    with pytest.raises(Problem, match="has more than 1 MiB"):
        bluez_folder.privacy(tmp_path / "main.conf")
