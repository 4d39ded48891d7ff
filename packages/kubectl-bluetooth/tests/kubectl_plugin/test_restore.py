"""What a restore writes, in which order, and which files it refuses."""

import base64
import json
import textwrap

import pytest
import yaml
from kubectl_bluetooth.cluster import stored_keys
from kubectl_bluetooth.cluster.stored_keys import BLOCKED, Objects
from kubectl_bluetooth.cluster.stored_keys import FIRST_PAIRED as FIRST
from kubectl_bluetooth.commands.keys import backup, backup_files
from kubectl_bluetooth.commands.keys.backup import contents
from kubectl_bluetooth.commands.keys.key_comparison import has_same_key
from kubectl_bluetooth.commands.keys.restore_plan import Restore, Write
from kubectl_bluetooth.commands.keys.settings_merge import SAVED_AT
from kubectl_bluetooth.problem import Problem

RADIO, PAD, KEY = "04-4a-69-66-92-27", "a0-ab-51-33-b7-12", "[LinkKey]\nKey=11\n"
BOND, IDENTITY = f"bluetooth-bond-{PAD}", f"bluetooth-identity-{RADIO}"


def secret(name=BOND, info=KEY, **metadata):
    data = {"info": base64.b64encode(info.encode()).decode()}
    head = {"apiVersion": "v1", "kind": "Secret", "type": "bluetooth.liken.sh/bond"}
    return head | {"metadata": {"name": name, **metadata}, "data": data}


def item(kind, name, metadata=(), **spec):
    head = {"apiVersion": "bluetooth.liken.sh/v1alpha1", "kind": kind}
    return head | {"metadata": {"name": name, **dict(metadata)}, "spec": spec}


def objects(*items):
    kinds = ("Adapter", "Peripheral", "Secret")
    return Objects(
        *({it["metadata"]["name"]: it for it in items if it["kind"] == k} for k in kinds)
    )


TRUSTED, UNTRUSTED = (item("Peripheral", PAD, trusted=it) for it in (True, False))
DELETED = item("Peripheral", PAD, {"deletionTimestamp": "now"}, trusted=True)
# The backup and the cluster -> the beginning of each line of the plan.
PLANS = {
    "all, with the identity before the privacy and the block before the key": (
        [secret(), item("Adapter", RADIO, privacy="device"), UNTRUSTED, secret(IDENTITY)], [],
        ["Restore the identity key", "Create Peripheral", "Create Adapter", "Restore the key"],
    ),
    "the operator has created the object": ([UNTRUSTED], [TRUSTED], [f"Update Peripheral {PAD}: trusted=false", f"{PAD} gets blocked"]),
    "a later block": ([TRUSTED], [UNTRUSTED], [f"{PAD} stays blocked"]),
    "a later block, and no Peripheral": ([TRUSTED], [secret(annotations={BLOCKED: "true"})], [f"{PAD} stays blocked", f"Create Peripheral {PAD} with trusted=false"]),
    "only the Secret knows the block": ([secret(annotations={BLOCKED: "true"})], [TRUSTED], [f"Block {PAD}, because its saved key", "Restore the key"]),
    "only the Secrets exist": ([secret(annotations={BLOCKED: "true"})], [secret()], [f"Update the settings that are kept with the key of {PAD}: trusted=false"]),
    "the same key with another name": ([secret()], [secret(info=f"[General]\nName=A\n{KEY}")], []),
    "another key": ([secret()], [secret(info="[LinkKey]\nKey=22\n")], ["The cluster keeps"]),
    "it is being unpaired": ([secret(), TRUSTED], [DELETED], [f"{PAD} is being unpaired"]),
}  # fmt: skip


@pytest.mark.parametrize(("saved", "present", "lines"), PLANS.values(), ids=PLANS)
def test_the_plan_of_a_restore(saved, present, lines):
    plan = Restore(objects(*saved), objects(*present)).plan()
    texts = [it.text if isinstance(it, Write) else it for it in plan]
    assert [text[: len(line)] for text, line in zip(texts, lines, strict=True)] == lines


OLD_RADIO = "04-00-00-00-00-01"


def adapter(name, node="desk", reason="Powered"):
    return item("Adapter", name) | {"status": {"node": node, "conditions": [{"reason": reason}]}}


def plan_for_the_key_of_another_radio(adapters, replaced=()):
    saved = secret(labels={stored_keys.RADIO: OLD_RADIO})
    present = secret(info="[LinkKey]\nKey=22\n", labels={stored_keys.RADIO: RADIO})
    return Restore(objects(saved), objects(present, *adapters), replaced=replaced).plan()


@pytest.mark.parametrize(
    ("adapters", "advises_replacing"),
    [
        pytest.param([adapter(RADIO)], False, id="the old Adapter was deleted"),
        pytest.param([adapter(RADIO), adapter(OLD_RADIO, reason="AdapterRemoved")], False, id="unplugged"),
        pytest.param([adapter(RADIO), item("Adapter", OLD_RADIO)], False, id="restored just now"),
        pytest.param([adapter(RADIO), adapter(OLD_RADIO)], True, id="both radios are in use"),
        pytest.param([adapter(OLD_RADIO)], True, id="the old radio is back"),
    ],
)  # fmt: skip
def test_a_working_key_is_not_to_be_replaced_with_that_of_a_missing_radio(
    adapters, advises_replacing
):
    (note,) = plan_for_the_key_of_another_radio(adapters)
    assert f"cluster's key is for radio {RADIO}" in note
    assert f"backup's key is for radio {OLD_RADIO}" in note
    assert ("--replace" in note) is advises_replacing


def test_the_plan_of_a_replacement_says_that_no_node_has_the_radio():
    (step,) = plan_for_the_key_of_another_radio([adapter(RADIO)], replaced=[PAD])
    assert step.text.endswith(f"is for radio {OLD_RADIO}, which no node has")


def test_two_pairings_of_an_le_device_differ_although_it_keeps_its_identity_key():
    info = "[IdentityResolvingKey]\nKey=77\n\n[PeripheralLongTermKey]\nAuthenticated=0\nKey={}\n"
    one, same, other = (secret(info=info.format(key)) for key in ("aa", "AA", "bb"))
    assert [has_same_key(one, it) for it in (same, other)] == [True, False]


def test_a_backup_marks_a_block_and_leaves_out_what_is_being_unpaired():
    pad, saved = backup.contents(objects(UNTRUSTED, secret(uid="u")))
    assert pad["metadata"]["finalizers"] == ["bluetooth.liken.sh/unpair"]
    assert saved["metadata"] == {"name": BOND, "labels": {}, "annotations": {BLOCKED: "true"}}
    assert backup.contents(objects(DELETED, secret())) == []


WHOLE = json.dumps(secret())
REFUSED = {
    "": "There is no key",
    WHOLE[:-9]: "is damaged, or is not a backup: its line 1 is not valid JSON",
    '{"kind": "List"}': "a part of it is not a complete Kubernetes object",
    f"```json\n{WHOLE}\n```": "line 1 is not valid YAML; remove the lines with ```",
    yaml.safe_dump(secret()).replace(": ", ":\xa0", 1): "replace the no-break spaces",
    yaml.safe_dump(secret()).replace("  ", "\t"): "line 3 is not valid YAML; replace the tabs",
    "My notes": "a part of it is not a complete Kubernetes object",
    yaml.safe_dump(secret()).replace("info: ", "info: !"): "its line 3 is not valid YAML",
    yaml.safe_dump(secret()).replace("info: ", "info: *"): "its line 3 is not valid YAML",
    yaml.safe_dump(secret()).replace("info: ", "info: !!binary "): "a YAML tag",
    yaml.safe_dump(secret()).replace("info: ", "info: \0"): "line 3 has a control character",
    "a: " + "[" * 1000: "nested more than 100 levels",
    "a: &a [*a]": "aliases stand for more than 100,000",
    "a0: &a0 {a: 1}\n" + "".join(f"a{n + 1}: &a{n + 1} {{<<: [*a{n}, *a{n}]}}\n" for n in range(40)): "aliases stand for more",
    WHOLE.replace('"info": "', '"info": "!'): f"see Secret {BOND}",
    WHOLE.replace('"info": "', '"info": "A'): f"see Secret {BOND}",
    json.dumps(secret(labels={"a": []})): "see the labels",
    json.dumps(secret("default-token")): "There is no key",
    json.dumps(item("Peripheral", "--all")): "see Peripheral --all",
    json.dumps(secret(annotations={"bluetooth.liken.sh/format": "3"})): "from a later release",
    json.dumps(secret(labels={"bluetooth.liken.sh/adapter": RADIO}) | {"type": "Opaque"}): "Go operator",
    WHOLE + json.dumps(secret(info="other")): "two versions",
}  # fmt: skip


@pytest.mark.parametrize(("text", "error"), REFUSED.items())
def test_a_file_that_is_no_backup_is_refused_without_showing_a_key(tmp_path, text, error):
    (tmp_path / "file").write_text(text)
    with pytest.raises(Problem, match=error) as raised:
        backup_files.read([str(tmp_path / "file")])
    assert secret()["data"]["info"][:8] not in str(raised.value)


def test_two_backups_of_the_same_settings_are_not_two_versions(tmp_path):
    for day in "12":
        saved = item("Peripheral", PAD, {"annotations": {SAVED_AT: day}}, alias="Red")
        (tmp_path / day).write_text(json.dumps(saved))
    assert PAD in backup_files.read([str(tmp_path / day) for day in "12"])[0].peripherals


def test_a_file_in_another_encoding_is_refused_with_that_cause(tmp_path):
    (tmp_path / "file").write_text(WHOLE.replace("v1", "ü"), "cp1252")
    with pytest.raises(Problem, match="is not text in UTF-8 or UTF-16"):
        backup_files.read([str(tmp_path / "file")])


TEXTS = {"address": "11:22:33:44:55:00", FIRST: "2026-01-02T03:04:05Z", "note": "Küche\n  links\n"}
SAVED = [secret(annotations=TEXTS), secret(IDENTITY), UNTRUSTED]
AS_YAML = yaml.safe_dump_all(SAVED, allow_unicode=True)
FORMS = {
    "a list in JSON": json.dumps({"kind": "List", "items": SAVED}, indent=4, ensure_ascii=False),
    "several objects in JSON": "\n".join(map(json.dumps, SAVED)),
    "JSON between separators": "\n---\n".join(map(json.dumps, SAVED)),
    "a list in YAML": yaml.safe_dump({"kind": "List", "items": SAVED}),
    "several documents in YAML": f"# mine\n---\n{AS_YAML}---\n",
    "YAML without quotes": AS_YAML.replace("'11:22:33:44:55:00'", TEXTS["address"]).replace(f"'{TEXTS[FIRST]}'", TEXTS[FIRST]),
}  # fmt: skip


@pytest.mark.parametrize("encoding", ["utf-8", "utf-8-sig", "utf-16"])
@pytest.mark.parametrize(("indent", "end"), [("", "\n"), ("    ", "\n"), ("\t", "\r\n")])
@pytest.mark.parametrize("form", FORMS)
def test_a_backup_that_was_pasted_or_saved_on_windows_is_read_whole(
    tmp_path, form, indent, end, encoding
):
    (tmp_path / "file").write_text(textwrap.indent(FORMS[form], indent), encoding, newline=end)
    found, _ = backup_files.read([str(tmp_path / "file")])
    assert list(found.secrets) == [BOND, IDENTITY]
    assert found.secrets[BOND]["data"] == secret()["data"]
    assert found.secrets[BOND]["metadata"]["annotations"] == TEXTS
    assert found.peripherals[PAD]["spec"] == {"trusted": False}


@pytest.mark.parametrize("levels", [100, 101, 500, 100_000])
def test_a_file_can_be_nested_100_levels_deep(tmp_path, levels):
    nested = "[" * (levels - 2) + "]" * (levels - 2)
    (tmp_path / "file").write_text(json.dumps(TRUSTED).replace("true", nested))
    if levels == 100:
        assert PAD in backup_files.read([str(tmp_path / "file")])[0].peripherals
    else:
        with pytest.raises(Problem, match="nested more than 100 levels"):
            backup_files.read([str(tmp_path / "file")])


def test_many_documents_are_parsed_without_copying_the_rest_of_the_text(tmp_path, monkeypatch):
    texts = []
    decode = json.JSONDecoder.raw_decode

    def recorded(self, text, *position):
        texts.append(text)
        return decode(self, text, *position)

    (tmp_path / "file").write_text(f"{WHOLE}\r\n " * 3)
    monkeypatch.setattr(json.JSONDecoder, "raw_decode", recorded)
    assert list(backup_files.read([str(tmp_path / "file")])[0].secrets) == [BOND]
    assert [text is texts[0] for text in texts] == [True] * 3


@pytest.mark.parametrize("encoding", ["utf-8", "utf-8-sig", "utf-16"])
def test_a_device_that_was_being_unpaired_returns_blocked_and_requests_are_left_out(
    tmp_path, encoding
):
    listed = {"kind": "List", "items": [DELETED, item("PairingRequest", "pad")]}
    (tmp_path / "file").write_text(json.dumps(listed), encoding)
    found, others = backup_files.read([str(tmp_path / "file")])
    assert (found.peripherals[PAD]["spec"], others) == ({"trusted": False}, ["PairingRequest pad"])


@pytest.mark.parametrize(
    ("status", "recorded", "expected"),
    [({"pairedAt": "2026"}, {}, "2020"), ({"pairedAt": "2026"}, {FIRST: "2019"}, "2019"), ({}, {}, None)],
    ids=["a Secret without the time", "restored before", "imported"],
)  # fmt: skip
def test_a_backup_records_the_time_of_the_first_pairing(status, recorded, expected):
    name = "a0-ab-51-33-b7-12"
    metadata = {"name": name, "creationTimestamp": "2020"}
    peripheral = {"apiVersion": "v1", "kind": "Peripheral", "metadata": metadata, "status": status}
    secret = stored_keys.annotated(
        stored_keys.new_secret(f"bluetooth-bond-{name}", {}, {}), recorded
    )
    *_, saved = contents(
        stored_keys.Objects({}, {name: peripheral}, {f"bluetooth-bond-{name}": secret})
    )
    assert saved["metadata"]["annotations"].get(FIRST) == expected
