"""The commands that handle keys lose no key without a question, and lift no block."""

import base64
import json
import os
import stat
import time
from contextlib import contextmanager, nullcontext

import pytest
from kubectl_bluetooth.cluster.kubectl import Kubectl, KubectlError
from kubectl_bluetooth.cluster.stored_keys import (
    BLOCKED,
    FIRST_PAIRED,
    HELD,
    IDENTITY,
    KEY,
    PAIRING,
    RADIO,
    REQUEST,
    RESERVED,
    SHARED,
    Objects,
    new_secret,
)
from kubectl_bluetooth.commands.keys.adopt import adopt
from kubectl_bluetooth.commands.keys.backup import backup
from kubectl_bluetooth.commands.keys.key_comparison import has_same_key
from kubectl_bluetooth.commands.keys.restore import restore
from kubectl_bluetooth.commands.keys.restore_plan import Restore
from kubectl_bluetooth.commands.keys.target import _remedy
from kubectl_bluetooth.commands.migrate import command
from kubectl_bluetooth.commands.migrate.plan import Found
from kubectl_bluetooth.model.names import GROUP
from kubectl_bluetooth.problem import OK, UNFINISHED, Problem
from kubectl_bluetooth.terminal import Terminal

from .conftest import refused

DONGLE, PAD = "04-4a-69-66-92-27", "a0-ab-51-33-b7-12"
NEW_DONGLE = "04-00-00-00-00-02"
BOND_NAME, IDENTITY_NAME = f"bluetooth-bond-{PAD}", f"bluetooth-identity-{DONGLE}"
NAMESPACE = f"{GROUP}/namespace"
KUBECTL = Kubectl("--namespace=system")


def secret(name, labels, file, content, blocked=False):
    made = new_secret(name, labels, {file: base64.b64encode(content.encode()).decode()})
    made["metadata"] |= {"resourceVersion": "5", "creationTimestamp": "2027-01-15T08:00:00Z"}
    made["metadata"]["annotations"][BLOCKED] = str(blocked).lower()
    return made


def bond(key, blocked=False):
    return secret(BOND_NAME, {RADIO: DONGLE}, "info", f"[LinkKey]\nKey={key}\n", blocked)


def held(key, blocked=False):
    labels = {HELD: DONGLE, NAMESPACE: "games"}
    return secret(f"{BOND_NAME}-held-{key}", labels, "info", f"[LinkKey]\nKey={key}\n", blocked)


def identity(key, is_held=False):
    name = f"{IDENTITY_NAME}-held-{key}" if is_held else IDENTITY_NAME
    content = f"[General]\nIdentityResolvingKey={key}\n"
    return secret(name, {HELD if is_held else IDENTITY: DONGLE}, "identity", content)


def peripheral(trusted):
    head = {"apiVersion": f"{GROUP}/v1alpha1", "kind": "Peripheral"}
    return head | {"metadata": {"name": PAD}, "spec": {"trusted": trusted}}


def adapter(name=DONGLE, **metadata):
    head = {"apiVersion": f"{GROUP}/v1alpha1", "kind": "Adapter"}
    return head | {"metadata": {"name": name, **metadata}, "spec": {}, "status": {"node": "den"}}


def merge_patched(value, patch):
    if not isinstance(patch, dict):
        return patch
    patched = value | {name: merge_patched(value.get(name, {}), it) for name, it in patch.items()}
    return {name: it for name, it in patched.items() if it is not None}


class MemoryCluster:
    """Executes calls of kubectl on objects in memory.

    `unlisted` are the names of objects that appear just after the plugin has read the cluster.
    """

    def __init__(self):
        self.objects = {}
        self.writes = []
        self.unlisted = set()
        self.refuses = ""
        self.kinds = ["adapters", "peripherals"]

    def add(self, *items):
        for item in items:
            self.objects[item["metadata"]["name"]] = json.loads(json.dumps(item))

    def keys(self):
        """Return the key in each Secret, with the word "held" before a held key."""
        found = set()
        for name, item in self.objects.items():
            for content in item.get("data", {}).values():
                key = base64.b64decode(content).decode().rpartition("=")[2].strip()
                found.add(f"held {key}" if "-held-" in name else key)
        return found

    def is_blocked(self):
        """Return whether the operator would block the pad."""
        if PAD in self.objects:
            return not self.objects[PAD]["spec"].get("trusted", True)
        return self.objects[BOND_NAME]["metadata"]["annotations"].get(BLOCKED) == "true"

    def run(self, verb, *arguments, stdin=""):
        if verb == "get":
            return json.dumps(self._get(*arguments))
        if verb == self.refuses:
            raise refused("Forbidden")
        self.writes.append(verb)
        if verb in ("create", "replace"):
            self._store(verb, json.loads(stdin))
        elif verb == "delete":
            del self.objects[arguments[1]]
        else:
            assert verb == "patch"
            self.patch(arguments[1], json.loads(arguments[-1].removeprefix("--patch=")))
        return "{}"

    def patch(self, name, patch):
        """Apply a merge patch. As in an API server, only a changed spec raises the generation."""
        before = self.objects[name]
        after = self.objects[name] = merge_patched(before, patch)
        if after.get("spec") != before.get("spec"):
            after["metadata"]["generation"] = before["metadata"].get("generation", 1) + 1

    def _get(self, what, name="", *_):
        if name in self.objects:
            return self.objects[name]
        if what.startswith("--raw=/apis"):
            return {"resources": [{"name": kind} for kind in self.kinds]}
        listed = (item for name, item in self.objects.items() if name not in self.unlisted)
        items = [item for item in listed if what.startswith(item["kind"].lower())]
        return {"metadata": {"resourceVersion": "90"}, "items": items}

    def _store(self, verb, item):
        present = self.objects.get(item["metadata"]["name"])
        if verb == "create" and present:
            raise refused("AlreadyExists")
        if verb == "replace":
            assert item["metadata"].get("resourceVersion") == present["metadata"]["resourceVersion"]
        item["metadata"] |= {"resourceVersion": "6", "creationTimestamp": "2027-01-16T08:00:00Z"}
        self.add(item)


@pytest.fixture
def cluster(monkeypatch):
    cluster = MemoryCluster()
    monkeypatch.setattr(Kubectl, "run", staticmethod(cluster.run))
    return cluster


class User(Terminal):
    """A terminal at which a user gives the same answer to each question."""

    interactive = True

    def __init__(self, answer):
        super().__init__()
        self.answer = answer
        self.questions = []

    def wait(self, *_):
        pass

    def ask(self, question):
        self.questions.append(question)
        return self.answer


# The Secrets, the address and --discard -> the question, and the keys after the user has agreed.
ADOPTIONS = {
    "the device has no other key": ([held("11")], PAD, False, "", {"11"}),
    "the device has the same key": ([held("11"), bond("11")], PAD, False, "", {"11"}),
    "the device has another key": ([held("11"), bond("22")], PAD, False, "Replace the key", {"11", "held 22"}),
    "the key is discarded": ([held("11"), bond("22")], PAD, True, "Delete the held key", {"22"}),
    "the only key is discarded": ([held("11")], PAD, True, "Delete the held key", set()),
    "the radio has no other key": ([identity("11", True)], DONGLE, False, "", {"11"}),
    "the radio has another key": ([identity("11", True), identity("22")], DONGLE, False, "Replace the identity key", {"11", "held 22"}),
    "the radio's key is discarded": ([identity("11", True), identity("22")], DONGLE, True, "Delete the held identity key", {"22"}),
    "other held keys stay": ([held("11"), identity("33", True)], PAD, True, "Delete the held key", {"held 33"}),
}  # fmt: skip


@pytest.mark.parametrize("answer", ["y", "n", ""])
@pytest.mark.parametrize(
    ("secrets", "address", "discard", "question", "keys"), ADOPTIONS.values(), ids=ADOPTIONS
)
def test_adopt_asks_before_a_key_is_lost(
    cluster, secrets, address, discard, question, keys, answer
):
    cluster.add(*secrets)
    user = User(answer)
    status = adopt(KUBECTL, user, address, discard=discard, yes=False)
    assert [text[: len(question)] for text in user.questions] == ([question] if question else [])
    if question and answer != "y":
        assert (status, cluster.writes) == (UNFINISHED, [])
    else:
        assert (status, cluster.keys()) == (OK, keys)


def test_adopt_in_a_script_replaces_a_key_only_with_yes(cluster, terminal):
    cluster.add(held("11"), bond("22"))
    with pytest.raises(Problem, match="Add --yes"):
        adopt(KUBECTL, terminal, PAD, discard=False, yes=False)
    assert cluster.writes == []
    assert adopt(KUBECTL, terminal, PAD, discard=False, yes=True) == OK
    assert cluster.keys() == {"11", "held 22"}


def test_adopt_does_not_choose_among_several_held_keys(cluster, terminal):
    cluster.add(held("11"), held("22"))
    with pytest.raises(Problem, match="Several keys are held"):
        adopt(KUBECTL, terminal, PAD, discard=False, yes=True)
    adopt(KUBECTL, terminal, f"{BOND_NAME}-held-22", discard=False, yes=True)
    assert cluster.keys() == {"held 11", "22"}


def test_a_key_stays_held_while_its_device_is_being_unpaired(cluster, terminal):
    deleted = peripheral(trusted=True)
    deleted["metadata"]["deletionTimestamp"] = "2027-01-15T08:00:00Z"
    cluster.add(held("11"), bond("22"), deleted)
    with pytest.raises(Problem, match="is being unpaired"):
        adopt(KUBECTL, terminal, PAD, discard=False, yes=True)
    assert cluster.writes == []
    assert adopt(KUBECTL, terminal, PAD, discard=True, yes=True) == OK
    assert cluster.keys() == {"22"}


def test_a_held_key_stays_if_it_cannot_be_stored(cluster, terminal):
    cluster.add(held("11"), bond("22"))
    cluster.refuses = "replace"
    with pytest.raises(Exception, match="Forbidden"):
        adopt(KUBECTL, terminal, PAD, discard=False, yes=True)
    assert cluster.keys() == {"held 11", "22", "held 22"}
    cluster.refuses = ""
    adopt(KUBECTL, terminal, f"{BOND_NAME}-held-11", discard=False, yes=True)
    assert cluster.keys() == {"11", "held 22"}


@pytest.mark.parametrize(
    ("secrets", "address"),
    [([held("11"), bond("22")], PAD), ([identity("11", True), identity("22")], DONGLE)],
    ids=["bond", "identity key"],
)
def test_a_second_adoption_brings_the_replaced_key_back(cluster, terminal, secrets, address):
    cluster.add(*secrets)
    for _ in range(2):
        adopt(KUBECTL, terminal, address, discard=False, yes=True)
    assert cluster.keys() == {"held 11", "22"}
    used = secrets[1]["metadata"]
    assert cluster.objects[used["name"]]["metadata"]["labels"] == used["labels"]


def test_adopt_refuses_the_key_of_a_radio_that_is_gone_until_it_is_back(cluster, terminal):
    working = bond("22")
    working["metadata"]["labels"][RADIO] = NEW_DONGLE
    cluster.add(held("11"), working, adapter(NEW_DONGLE))
    with pytest.raises(Problem, match=f"stop working.*radio {DONGLE}, which no node has"):
        adopt(KUBECTL, terminal, PAD, discard=False, yes=True)
    assert cluster.writes == []
    cluster.add(adapter(DONGLE))
    user = User("y")
    assert adopt(KUBECTL, user, PAD, discard=False, yes=False) == OK
    assert f"radio {NEW_DONGLE}, and the held key is for radio {DONGLE}." in user.questions[0]


@pytest.mark.parametrize("radio", [DONGLE, NEW_DONGLE])
def test_adopt_calls_a_key_in_use_only_if_a_node_has_its_radio(cluster, terminal, capsys, radio):
    cluster.add(held("11"), adapter(radio))
    adopt(KUBECTL, terminal, PAD, discard=False, yes=True)
    assert ("in use" in capsys.readouterr().err) is (radio == DONGLE)


@pytest.mark.parametrize(
    ("item", "address", "name", "labels"),
    [
        (held("11"), PAD, BOND_NAME, {RADIO: DONGLE, NAMESPACE: "games"}),
        (identity("11", True), DONGLE, IDENTITY_NAME, {IDENTITY: DONGLE}),
    ],
    ids=["bond", "identity key"],
)
def test_an_adopted_key_keeps_its_radio_and_namespace_and_counts_as_the_latest(
    cluster, terminal, item, address, name, labels
):
    cluster.add(item)
    adopt(KUBECTL, terminal, address, discard=False, yes=False)
    metadata = cluster.objects[name]["metadata"]
    assert (metadata["labels"], metadata["annotations"][PAIRING]) == (labels, "90")


BLOCKS = {
    "nothing blocks it": ([held("11"), bond("22"), peripheral(True)], False),
    "only the held key exists": ([held("11", True)], True),
    "a restore has lifted the block of the Peripheral": ([held("11", True), bond("22"), peripheral(True)], True),
    "a restore has lifted the block of the Secret": ([held("11", True), bond("22")], True),
    "that Secret contains the same key": ([held("11", True), bond("11")], True),
    "the replaced Secret blocks it": ([held("11"), bond("22", True)], True),
    "the Peripheral blocks it": ([held("11"), bond("22"), peripheral(False)], True),
    "a user has just unblocked it": ([held("11"), bond("22", True), peripheral(True)], False),
}  # fmt: skip


@pytest.mark.parametrize(("items", "is_blocked"), BLOCKS.values(), ids=BLOCKS)
def test_adopt_lifts_no_block(cluster, terminal, capsys, items, is_blocked):
    cluster.add(*items)
    adopt(KUBECTL, terminal, PAD, discard=False, yes=True)
    assert cluster.is_blocked() is is_blocked
    assert cluster.objects[BOND_NAME]["metadata"]["annotations"][BLOCKED] == str(is_blocked).lower()
    assert ("stays blocked" in capsys.readouterr().err) is is_blocked


def annotated(item, annotations):
    item["metadata"]["annotations"] |= annotations
    return item


WORK = {SHARED: "true", RESERVED: "work"}
# The cluster -> the sharing and the reservation in the key after its adoption.
ADOPTED = {
    "only the held key exists": ([annotated(held("11"), WORK)], WORK),
    "the Secret of the same key lacks them": ([annotated(held("11"), WORK), bond("11")], WORK),
    "only the replaced Secret has them": ([held("11"), annotated(bond("22"), WORK)], WORK),
    "the replaced Secret has a later reservation": ([annotated(held("11"), WORK), annotated(bond("22"), {RESERVED: "kids"})], WORK | {RESERVED: "kids"}),
    "the Peripheral has ended them": ([annotated(held("11"), WORK), bond("22"), peripheral(True)], {}),
}  # fmt: skip


def kept_with_the_key(cluster):
    annotations = cluster.objects[BOND_NAME]["metadata"]["annotations"]
    return {name: annotations[name] for name in WORK if name in annotations}


@pytest.mark.parametrize(("items", "expected"), ADOPTED.values(), ids=ADOPTED)
def test_adopt_frees_no_keyboard(cluster, terminal, items, expected):
    cluster.add(*items)
    adopt(KUBECTL, terminal, PAD, discard=False, yes=True)
    assert kept_with_the_key(cluster) == expected


def test_adopt_blocks_the_device_before_its_key_is_usable(cluster, terminal):
    cluster.add(held("11", True), bond("22"), peripheral(True))
    adopt(KUBECTL, terminal, PAD, discard=False, yes=True)
    assert cluster.writes == ["patch", "create", "replace", "delete"]


def encrypted(data, request="", radio=DONGLE):
    made = new_secret(BOND_NAME, {RADIO: radio, KEY: "first"}, {"sealed": data})
    made["metadata"]["annotations"] |= {REQUEST: request} if request else {}
    return made


PAIRS = {
    "the same encrypted data": (encrypted("AAAA"), encrypted("AAAA"), True),
    "encrypted twice for one request": (encrypted("AAAA", "a"), encrypted("BBBB", "a"), True),
    "encrypted for two requests": (encrypted("AAAA", "a"), encrypted("BBBB", "b"), False),
    "encrypted without any request": (encrypted("AAAA"), encrypted("BBBB"), False),
    "only one has a request": (encrypted("AAAA", "a"), encrypted("BBBB"), False),
    "only one is encrypted": (encrypted("AAAA"), bond("11"), False),
    "for two radios": (encrypted("AAAA", "a"), encrypted("AAAA", "a", PAD), False),
    "neither contains a key": (bond(""), bond(""), False),
    "the same identity key": (identity("aa"), identity("AA"), True),
    "two identity keys": (identity("11"), identity("22"), False),
}


@pytest.mark.parametrize(("one", "other", "is_same"), PAIRS.values(), ids=PAIRS)
def test_two_secrets_count_as_the_same_key_only_with_proof(one, other, is_same):
    assert has_same_key(one, other) is has_same_key(other, one) is is_same


@pytest.fixture
def restore_of(tmp_path):
    def run(items, user, replace=(), dry_run=False):
        path = tmp_path / "backup.json"
        path.write_text(json.dumps({"kind": "List", "items": items}))
        return restore(KUBECTL, user, [str(path)], replace=replace, dry_run=dry_run, yes=False)

    return run


# The options and the user's answer -> the keys afterwards. The backup has 11 and 33.
RESTORES = {
    "without --replace": ({}, "y", {"22", "44"}),
    "--replace names the device": ({"replace": [PAD]}, "y", {"11", "44"}),
    "--replace names the radio": ({"replace": [DONGLE]}, "y", {"22", "33"}),
    "the user declines": ({"replace": [PAD]}, "n", {"22", "44"}),
    "--dry-run": ({"replace": [PAD], "dry_run": True}, "y", {"22", "44"}),
}


@pytest.mark.parametrize(("options", "answer", "keys"), RESTORES.values(), ids=RESTORES)
def test_restore_replaces_only_a_key_that_the_user_has_named_and_confirmed(
    cluster, restore_of, options, answer, keys
):
    cluster.add(bond("22"), identity("44"))
    restore_of([bond("11"), identity("33")], User(answer), **options)
    assert cluster.keys() == keys


@pytest.mark.parametrize(("saved", "present"), [(True, False), (False, True)])
def test_a_block_wins_if_the_operator_creates_the_peripheral_during_a_restore(
    cluster, restore_of, saved, present
):
    cluster.add(peripheral(present))
    cluster.unlisted = {PAD}
    restore_of([peripheral(saved), bond("11")], User("y"))
    assert cluster.is_blocked()


@pytest.mark.parametrize("is_blocked", [True, False])
def test_a_replaced_key_keeps_the_block_of_its_secret(cluster, restore_of, is_blocked):
    cluster.add(bond("22", is_blocked))
    restore_of([bond("11")], User("y"), replace=[PAD])
    assert cluster.keys() == {"11"}
    assert cluster.is_blocked() is is_blocked


def test_a_backup_is_private_and_replaces_a_file_only_with_force(cluster, terminal, tmp_path):
    cluster.add(bond("11"))
    path = tmp_path / "backup.json"
    path.write_text("{an earlier backup")
    with pytest.raises(Problem, match="--force"):
        backup(KUBECTL, terminal, str(path), force=False)
    assert path.read_text() == "{an earlier backup"
    backup(KUBECTL, terminal, str(path), force=True)
    assert BOND_NAME in path.read_text()
    assert stat.S_IMODE(path.stat().st_mode) == 0o600


@contextmanager
def stdout_in(path):
    """Let the file descriptor 1 append to a file."""
    original = os.dup(1)
    with open(path, "ab") as file:  # noqa: PTH123
        os.dup2(file.fileno(), 1)
    try:
        yield
    finally:
        os.dup2(original, 1)
        os.close(original)


# The argument, and the content of stdout's file (None for a device) -> whether the command fails.
REDIRECTIONS = {
    "backup > out": ("", "", True),
    "backup >> out, as for a log": ("", "yesterday", False),
    "backup > /dev/null": ("", None, False),
    "backup . > out": (".", "", False),
    "backup NAME > out": ("bluetooth-backup-mine.json", "", False),
}


@pytest.mark.parametrize(("file", "content", "fails"), REDIRECTIONS.values(), ids=REDIRECTIONS)
def test_a_backup_without_a_name_fails_if_it_leaves_the_users_file_empty(
    cluster, terminal, tmp_path, monkeypatch, file, content, fails
):
    monkeypatch.chdir(tmp_path)
    cluster.add(bond("11"))
    out = tmp_path / "out"
    out.write_text(content or "")
    outcome = (
        pytest.raises(Problem, match="which is in bluetooth-backup-") if fails else nullcontext()
    )
    with stdout_in(os.devnull if content is None else out), outcome:
        backup(KUBECTL, terminal, file, force=False)
    (written,) = tmp_path.glob("bluetooth-backup-*.json")
    assert (BOND_NAME in written.read_text(), out.read_text()) == (True, content or "")


def test_a_dash_writes_the_keys_to_stdout_or_fails(cluster, terminal, tmp_path, capsys):
    cluster.add(bond("11"))
    with stdout_in("/dev/full"), pytest.raises(Problem, match="No space left"):
        backup(KUBECTL, terminal, "-", force=False)
    assert "Saved" not in capsys.readouterr().err
    with stdout_in(tmp_path / "out"):
        assert backup(KUBECTL, terminal, "-", force=False) == OK
    assert json.loads((tmp_path / "out").read_text())["items"][0]["data"] == bond("11")["data"]


OTHER = "a0-ab-51-33-b7-13"
ACCESS = {"useCable": True, "sharedWithNode": True}
RED = {"alias": "Red"}
NO_ACCESS = {"useCable": False, "sharedWithNode": False}


def device(address=PAD, key="11", is_imported=False, **spec):
    """Return the Peripheral and the Secret of a trusted device that was paired in 2025."""
    item = peripheral(True)
    item["spec"] |= spec
    stored = bond(key)
    if not is_imported:
        stored["metadata"]["annotations"][FIRST_PAIRED] = "2025-01-01T00:00:00Z"
    return json.loads(json.dumps([item, stored]).replace(PAD, address))


@pytest.fixture
def saved(cluster, terminal, tmp_path):
    """Returns the items of a backup of these objects, and leaves the cluster empty."""

    def save(*items):
        cluster.add(*items)
        backup(KUBECTL, terminal, str(tmp_path / "pads.json"), force=True)
        cluster.objects.clear()
        return json.loads((tmp_path / "pads.json").read_text())["items"]

    return save


FIRST = adapter(uid="first", creationTimestamp="2024-01-01T00:00:00Z")
SECOND = adapter(uid="second", creationTimestamp="2026-01-01T00:00:00Z")
IMPORTED = device(OTHER, "22", is_imported=True)
# The Adapter that was saved (without a UID, as before 0.7.0), the other saved objects, and the
# cluster -> whether the missing pad returns blocked.
RETURNS = {
    "it was the only device": (FIRST, [], [FIRST], True),
    "kubectl has saved it": (None, [], [FIRST], True),
    "the CRDs were created again": (FIRST, device(OTHER, "22"), [SECOND, *device(OTHER, "22")], True),
    "an old backup of the only device": (adapter(), [], [FIRST], True),
    "an old backup, and another of its keys": (adapter(), IMPORTED, [SECOND, *IMPORTED], True),
    "an empty cluster": (FIRST, [], [], False),
    "a new cluster with the radio": (FIRST, [], [SECOND], False),
    "an old backup in a new cluster": (adapter(), [], [SECOND], False),
    "a new cluster has imported a key too": (FIRST, IMPORTED, [SECOND, *IMPORTED], False),
    "a new cluster has paired another pad": (FIRST, device(OTHER, "22"), [SECOND, *device(OTHER, "33")], False),
    "only the Secret was lost": (FIRST, [], [FIRST, device(**ACCESS)[0]], False),
    "only the Peripheral was lost": (FIRST, [], [SECOND, device()[1]], False),
}  # fmt: skip


@pytest.mark.parametrize(("radio", "others", "present", "blocks"), RETURNS.values(), ids=RETURNS)
def test_an_unpaired_device_returns_blocked(
    cluster, saved, restore_of, capsys, radio, others, present, blocks
):
    items = saved(radio, *device(**ACCESS), *others) if radio else [FIRST, *device(**ACCESS)]
    cluster.add(*present)
    for _ in range(2):
        restore_of(items, User("y"))
        expected = {"trusted": False} if blocks else {"trusted": True, **ACCESS}
        assert cluster.objects[PAD]["spec"] == expected
        assert cluster.objects[BOND_NAME]["metadata"]["annotations"][BLOCKED] == str(blocks).lower()
    note = f"so it may have been unpaired. To use it, run:\n    kubectl bluetooth unblock {PAD}"
    assert (note in capsys.readouterr().out) is blocks


MONDAY = {"alias": "Red", "reservedFor": "work", "idleTimeoutSeconds": 0}
FRIDAY = {"alias": "Blue", "inputKind": "gamepad", "useCable": True}
FREED = {"alias": "Red", "idleTimeoutSeconds": 0}


def edits(**spec):
    return lambda cluster: cluster.patch(PAD, {"spec": spec})


def is_at(uid, generation, spec, key="11", annotations=()):
    """Return a step after which the cluster has this Peripheral and its key."""

    def step(cluster):
        item, stored = device(key=key, **spec)
        item["metadata"] |= {"uid": uid, "generation": generation}
        cluster.add(item, annotated(stored, dict(annotations)))

    return step


def has_only_the_key(annotations):
    return lambda cluster: cluster.add(annotated(device()[1], annotations))


@pytest.fixture
def backups(cluster, saved, monkeypatch):
    """Two backups of the Peripheral with the UID "old", which a user has edited in between."""
    made = {}
    for day, name, spec, marks in ((3, "monday", MONDAY, {RESERVED: "work"}), (7, "friday", FRIDAY, {})):  # fmt: skip
        monkeypatch.setattr(time, "gmtime", lambda day=day: (2027, 1, day, 0, 0, 0, 0, day, 0))
        is_at("old", day, spec, annotations=marks)(cluster)
        made[name] = saved()
    made["0.7.0"] = device(**MONDAY)
    return made


# What happens in an empty cluster, in which a text restores that backup -> the settings in the end.
STORIES = {
    "an empty cluster gets everything": (["monday"], MONDAY),
    "also from a backup without a time": (["0.7.0"], MONDAY),
    "the same Peripheral was edited since": ([is_at("old", 4, FREED), "monday"], FREED),
    "a backup without a time, and an edited Peripheral": ([is_at("old", 4, FREED), "0.7.0"], FREED),
    "a new Peripheral was edited": ([is_at("new", 2, FREED), "monday"], FREED),
    "the datastore went back to a snapshot": ([is_at("old", 3, MONDAY), "friday"], FRIDAY),
    "that snapshot lacks the reservation": ([is_at("old", 2, {}), "monday"], MONDAY),
    "an older backup after a newer one that has changed nothing": ([is_at("new", 1, FRIDAY), "friday", "0.7.0"], FRIDAY),
    "an edit after that restore": ([is_at("old", 3, MONDAY), "friday", edits(alias="Mine"), "friday"], FRIDAY | {"alias": "Mine"}),
    "a newer backup after an older one": (["monday", "friday"], FRIDAY),
    "a backup with a time after one without": (["0.7.0", "friday"], FRIDAY),
    "an older backup after a newer one": (["friday", "monday"], FRIDAY),
    "an edit between two backups": (["monday", edits(alias="Mine"), "friday"], FRIDAY | {"alias": "Mine"}),
    "a reservation was ended after the restore": (["monday", edits(reservedFor=None), "monday"], FREED),
    "the operator has created the Peripheral": ([is_at("new", 1, {}), "0.7.0"], MONDAY),
    "an import has named the device": ([is_at("new", 1, {"alias": "Mine"}), "0.7.0"], MONDAY | {"alias": "Mine"}),
    "the device was paired again": ([is_at("new", 1, {}, key="22"), "0.7.0"], FREED),
    "the CRDs were lost": ([has_only_the_key({RESERVED: "work"}), "monday"], MONDAY),
    "the CRDs were lost after the reservation had ended": ([has_only_the_key({}), "monday"], FREED),
    "the operator has created that Peripheral again": ([is_at("new", 1, {}), "monday"], FREED),
    "the CRDs were lost after another reservation": ([has_only_the_key({RESERVED: "kids"}), "monday"], MONDAY | {"reservedFor": "kids"}),
    "the CRDs were lost after a sharing": ([has_only_the_key({SHARED: "true"}), "friday"], FRIDAY | {"sharedWithNode": True}),
}  # fmt: skip


@pytest.mark.parametrize(("steps", "expected"), STORIES.values(), ids=STORIES)
def test_a_restore_undoes_no_later_decision(cluster, backups, restore_of, capsys, steps, expected):
    for step in steps:
        if callable(step):
            step(cluster)
        else:
            restore_of(backups[step], User("y"))
    assert cluster.objects[PAD]["spec"] | {"trusted": True} == {"trusted": True, **expected}
    cluster.writes.clear()
    capsys.readouterr()
    restore_of(backups[steps[-1]], User("y"))
    assert cluster.writes == []
    is_complete = expected == (FRIDAY if steps[-1] == "friday" else MONDAY)
    assert (f"run: kubectl patch peripheral {PAD}" in capsys.readouterr().out) is not is_complete


def test_a_restored_value_that_a_user_has_set_again_stays(cluster, backups, saved, restore_of):
    restore_of(backups["0.7.0"], User("y"))
    cluster.patch(PAD, {"metadata": {"uid": "new"}, "spec": {"alias": "Blue"}})
    objects = list(cluster.objects.values())
    items = saved()
    cluster.add(*objects)
    edits(alias="Red")(cluster)
    restore_of(items, User("y"))
    assert cluster.objects[PAD]["spec"]["alias"] == "Red"


@pytest.mark.parametrize("days", [("monday", "friday"), ("friday", "monday")])
def test_the_newer_backup_counts_before_the_installation_too(cluster, backups, restore_of, days):
    cluster.kinds = []
    for day in days:
        restore_of(backups[day], User("y"))
    waiting = json.loads(base64.b64decode(cluster.objects[f"{BOND_NAME}-spec"]["data"]["object"]))
    assert waiting["spec"] | {"trusted": True} == {"trusted": True, **FRIDAY}
    assert kept_with_the_key(cluster) == {}


def test_a_restored_key_repeats_the_sharing_and_the_reservation(cluster, restore_of):
    restore_of(device(sharedWithNode=True, reservedFor="work"), User("y"))
    assert kept_with_the_key(cluster) == WORK


def test_the_block_in_a_backup_applies_to_an_edited_peripheral(cluster, restore_of, capsys):
    is_at("old", 9, FRIDAY)(cluster)
    restore_of(device(trusted=False, **MONDAY), User("y"))
    assert cluster.objects[PAD]["spec"] == {"trusted": False, **FRIDAY}
    assert f"{PAD} gets blocked, because the backup blocks it" in capsys.readouterr().out


@pytest.mark.parametrize(("other", "expected"), [("Red", None), ("Green", "Red")])
def test_a_device_does_not_get_the_name_that_another_one_has_by_now(
    cluster, restore_of, other, expected
):
    cluster.add(*device(OTHER, "22", alias=other))
    restore_of([*device(alias="Red"), *device(OTHER, "22", alias="Blue")], User("y"))
    assert [cluster.objects[it]["spec"].get("alias") for it in (PAD, OTHER)] == [expected, other]


def test_a_device_that_was_blocked_since_gets_no_access(cluster, restore_of):
    cluster.add(bond("11", blocked=True))
    restore_of(device(**RED, **ACCESS), User("y"))
    assert cluster.objects[PAD]["spec"] == {"trusted": False, **RED}


def test_a_restore_overwrites_no_answer_to_an_import(cluster, restore_of):
    item, key = device(sharedWithNode=True)
    for step in Restore(
        Objects({}, {PAD: item}, {BOND_NAME: key}), Objects(), is_import=True
    ).plan():
        cluster.add(step.body)
    assert kept_with_the_key(cluster) == {SHARED: "true"}
    restore_of(device(**RED), User("y"))
    assert cluster.objects[PAD]["spec"] == {"trusted": True, "sharedWithNode": True, **RED}


def test_a_key_whose_file_may_show_a_block_is_not_marked_as_unblocked(cluster, restore_of):
    unmarked = bond("11")
    del unmarked["metadata"]["annotations"][BLOCKED]
    restore_of([unmarked], User("y"))
    assert BLOCKED not in cluster.objects[BOND_NAME]["metadata"]["annotations"]


def test_a_newer_backup_swaps_two_names(cluster, restore_of):
    for names in (("Red", "Blue"), ("Blue", "Red")):
        restore_of([*device(alias=names[0]), *device(OTHER, "22", alias=names[1])], User("y"))
    assert [cluster.objects[it]["spec"]["alias"] for it in (PAD, OTHER)] == ["Blue", "Red"]


def test_a_device_that_was_unpaired_after_a_move_returns_blocked(cluster, saved, restore_of):
    items = saved(FIRST, *device())
    cluster.add(SECOND)
    restore_of(items, User("y"))
    assert not cluster.is_blocked()
    del cluster.objects[PAD], cluster.objects[BOND_NAME]
    restore_of(items, User("y"))
    assert cluster.is_blocked()


def test_a_restore_into_the_unchanged_cluster_writes_nothing(cluster, saved, restore_of):
    items = saved(FIRST, *device())
    cluster.add(FIRST, *device())
    restore_of(items, User("y"))
    assert cluster.writes == []


@pytest.mark.parametrize(
    ("generation", "key", "expected"),
    [(2, "11", NO_ACCESS), (1, "22", NO_ACCESS | RED), (1, "11", ACCESS | RED)],
    ids=["edited", "paired again", "created by the operator from the key"],
)
def test_a_restore_gives_no_access_back(cluster, restore_of, generation, key, expected):
    present, stored = device(key=key, **NO_ACCESS)
    present["metadata"]["generation"] = generation
    cluster.add(present, stored)
    restore_of(device(alias="Red", **ACCESS), User("y"))
    assert cluster.objects[PAD]["spec"] == {"trusted": True, **expected}


def test_a_forced_backup_keeps_a_key_that_the_cluster_has_lost(saved, tmp_path, capsys):
    saved(*device(), *device(OTHER, "22"))
    items = saved(peripheral(False), *device(OTHER, "22"))
    (kept,) = (item for item in items if item["metadata"]["name"] == BOND_NAME)
    assert (kept["data"], kept["metadata"]["annotations"][BLOCKED]) == (bond("11")["data"], "true")
    assert f"lost the key of {PAD}" in capsys.readouterr().err
    assert not list(tmp_path.glob("bluetooth-backup-*"))


@pytest.mark.parametrize(
    ("later", "copies"),
    [
        pytest.param([*device(OTHER, "22"), identity("33")], 1, id="the device is gone"),
        pytest.param([*device(key="22"), identity("33")], 1, id="another key"),
        pytest.param([*device(), identity("44")], 1, id="another identity key"),
        pytest.param([*device(), *device(OTHER, "22"), identity("33")], 0, id="one more device"),
    ],
)
def test_a_forced_backup_sets_a_file_with_other_keys_aside(saved, tmp_path, later, copies):
    earlier = saved(*device(), identity("33"))
    for _ in range(2):
        assert len(saved(*later)) == len(later)
    found = list(tmp_path.glob("bluetooth-backup-*.json"))
    assert [json.loads(path.read_text())["items"] for path in found] == [earlier] * copies
    assert all(stat.S_IMODE(path.stat().st_mode) == 0o600 for path in found)


def test_a_forced_backup_sets_a_damaged_file_aside(saved, tmp_path):
    damaged = json.dumps(bond("22"))[:-1]
    (tmp_path / "pads.json").write_text(damaged)
    saved(*device())
    assert [path.read_text() for path in tmp_path.glob("bluetooth-backup-*")] == [damaged]


def test_a_restored_key_is_marked_if_only_the_saved_peripheral_blocks_it(cluster, restore_of):
    restore_of([peripheral(False), bond("11")], User("y"))
    assert cluster.objects[BOND_NAME]["metadata"]["annotations"][BLOCKED] == "true"


@pytest.mark.parametrize(
    ("dry_run", "answer", "status"), [(False, "n", UNFINISHED), (True, "y", OK)]
)
def test_migrate_changes_nothing_without_consent(
    cluster, monkeypatch, tmp_path, dry_run, answer, status
):
    metadata = {"name": "bluetooth-operator", "namespace": "liken-system"}
    daemonset = {"kind": "DaemonSet", "metadata": metadata, "spec": {"template": {"spec": {}}}}
    monkeypatch.setattr(command, "read", lambda *_: Found("system", daemonsets=[daemonset]))
    assert (
        command.migrate(KUBECTL, User(answer), dry_run=dry_run, yes=False, backup=tmp_path)
        == status
    )
    assert (cluster.writes, list(tmp_path.iterdir())) == ([], [])


@pytest.mark.parametrize(
    ("output", "is_in_the_file"),
    [
        ('The Peripheral "a" is invalid: spec.alias: Too long', True),
        ('Error from server (BadRequest): unknown field "spec.name"', True),
        ("The connection to the server was refused", False),
    ],
)
def test_a_restore_is_worth_repeating_only_if_the_file_is_right(output, is_in_the_file):
    assert ("Correct it in your file" in _remedy(KubectlError(output))) is is_in_the_file


# The name of the blocked pad and that of another pad -> how the advised command names the first.
NAMED = {
    "its name is unique": ("Anna's pad", "Blue", "'Anna'\"'\"'s pad'"),
    "both have one name": ("Red", "red", PAD),
    "its name looks like an option": ("--all", "Blue", PAD),
    "a file can have a number as a name": (7, "Blue", "7"),
}


@pytest.mark.parametrize(("own", "other", "argument"), NAMED.values(), ids=NAMED)
def test_adopt_advises_to_unblock_a_device_by_its_name(
    cluster, terminal, capsys, own, other, argument
):
    cluster.add(held("11"), *device(alias=own, trusted=False), *device(OTHER, "22", alias=other))
    adopt(KUBECTL, terminal, PAD, discard=False, yes=True)
    assert f"    kubectl bluetooth unblock {argument}" in capsys.readouterr().err.splitlines()


@pytest.mark.parametrize(("own", "other", "argument"), NAMED.values(), ids=NAMED)
def test_restore_advises_to_unblock_a_device_by_its_name(
    cluster, saved, restore_of, capsys, own, other, argument
):
    items = saved(FIRST, *device(alias=own), *device(OTHER, "22", alias=other))
    cluster.add(FIRST, *device(OTHER, "22", alias=other))
    restore_of(items, User("y"))
    assert f"    kubectl bluetooth unblock {argument}" in capsys.readouterr().out.splitlines()


def test_a_terminal_keeps_discard_on_the_line_of_its_command(cluster, capsys, monkeypatch):
    """Without that option, the copied command would go back to the key that does not work."""
    monkeypatch.setattr("kubectl_bluetooth.terminal.UNLIMITED", 80)
    cluster.add(held("11"), bond("22"))
    adopt(KUBECTL, Terminal(), PAD, discard=False, yes=True)
    discard, go_back = (line for line in capsys.readouterr().err.splitlines() if "kubectl" in line)
    assert discard == f"{go_back} --discard"
