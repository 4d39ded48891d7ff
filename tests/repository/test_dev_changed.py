"""Which shards `./dev test changed` chooses for a change, and what it says about its choice."""

import re
import sys
from fnmatch import fnmatchcase

import pytest

from tools.dev import changed, git, main, passes, plan, subjects
from tools.dev.shards import groups, parts, shards

OPERATOR = "packages/operator/src/bluetooth_operator"
CEL = "packages/draplugin/src/draplugin/cel/_parser.py"
CEL_SHARDS = ["draplugin-1.34", "draplugin-1.38", "oracles"]


@pytest.fixture(scope="module")
def files():
    listed = git.output("ls-files", "--cached", "--others", "--exclude-standard").splitlines()
    return [path for path in listed if (git.ROOT / path).exists()]


def test_each_file_of_the_repository_has_a_subject(files):
    assert [path for path in files if subjects.subject_of(path) is None] == []


def test_each_pattern_decides_the_subject_of_a_file(files):
    """After a rename, the files of a pattern would otherwise slip into a later subject."""
    subject_of = {path: subjects.subject_of(path) for path in files}
    unused = [
        pattern
        for subject, patterns in subjects.patterns().items()
        for pattern in patterns
        if not any(subject_of[path] == subject and fnmatchcase(path, pattern) for path in files)
    ]
    assert unused == []


def test_shards_prove_known_subjects_and_only_these_subjects_have_no_shard():
    proved = {subject for shard in groups().values() for subject in shard.proves}
    without_shard = {"tests", "manual", "development tools"}
    assert proved == subjects.patterns().keys() - without_shard


@pytest.mark.parametrize(
    ("path", "shard", "reason"),
    [
        (f"{OPERATOR}/bonds/encryption.py", "update", "keys"),
        (f"{OPERATOR}/plan/storage/saving_to_secrets.py", "walks", "keys"),
        (f"{OPERATOR}/plan/claims/resource_slice.py", "web", "claims"),
        (f"{OPERATOR}/observe/hci.py", "faults", "radios and pairing"),
        ("packages/uinputrelay/src/uinputrelay/_forwarding/forward.c", "reconnects", "relay"),
        ("packages/uinputrelay/src/uinputrelay/_forwarding/forward.c", "relay-lab", "relay"),
        ("packages/uinputrelay/src/uinputrelay/_forwarding/forward.c", "only-qemu", "relay"),
        ("packages/uinputrelay/tests/lab/devices.py", "relay-lab", "its own tests"),
        ("packages/bluezclient/src/bluezclient/_model.py", "bluetooth-lab", "radios and pairing"),
        ("deploy/installer/node.sh", "stock-node", "installer"),
        ("deploy/installer/node.sh", "installer", "installer"),
        ("deploy/install.yaml", "installer", "manifests"),
        ("deploy/images/bluetooth-bluetoothd/bluez/build", "faults", "images"),
        ("tests/contract/test_use_with_helm.py", "evening", "its own tests"),
        # The tests of this shard import that file.
        ("tests/contract/test_use_with_helm.py", "conversion", "its own tests"),
    ],
)
def test_a_file_affects_the_shards_that_can_show_its_faults(path, shard, reason):
    assert subjects.affected_shards(path)[shard] == reason


def test_a_file_of_the_page_affects_only_the_shards_that_run_the_page():
    affected = subjects.affected_shards("packages/web/src/bluetooth_web/__main__.py")
    assert affected.keys() == {"family", "guests", "play", "web"}


def test_each_file_with_tests_of_the_tier_full_belongs_to_a_part_that_imports_it(files):
    lost = []
    for path in (path for path in files if fnmatchcase(path, "*/test_*.py")):
        text = (git.ROOT / path).read_text()
        statements = re.findall(r"^(?:@.*|pytestmark = (?:\[[^]]*|.*))", text, re.MULTILINE)
        markers = set(re.findall(r"mark\.(\w+)", " ".join(statements)))
        if markers & {"cluster", "images", "lab", "vm"} and not markers & {"long", "quick"}:
            own_parts = subjects.affected_shards(path).keys() & parts().keys()
            if not own_parts - {"only-qemu"} or ("qemu" in markers) > ("only-qemu" in own_parts):
                lost.append(path)
    assert lost == []


def test_a_file_with_only_long_tests_chooses_no_part_of_the_tier_full():
    assert subjects.affected_shards("tests/contract/test_restarts.py").keys().isdisjoint(parts())


def test_a_part_runs_only_tests_of_the_tier_full_and_has_a_name_of_its_own():
    (stage,) = plan.stages(plan.parse(["long", "image-content"]))
    expected = "-s pytest -- --tier=full --files-with=images tests/images"
    assert stage.jobs == {"image-content": expected.split()}
    assert parts().keys().isdisjoint(shards())


def write(path, text):
    (git.ROOT / path).parent.mkdir(parents=True, exist_ok=True)
    (git.ROOT / path).write_text(text)


@pytest.mark.parametrize(
    ("path", "old", "new", "expected"),
    [
        (CEL, "a = 1", "a = 2", CEL_SHARDS),
        (CEL, "a = 1", "a = (", CEL_SHARDS),
        (CEL, 'a = """One."""', 'a = """Two."""', CEL_SHARDS),
        (CEL, "a = 1", "# Why.\na = (\n    1\n)", []),
        (CEL, 'def f():\n    """One."""\n    g()', 'def f():\n    """Two."""\n    g()', []),
        ("README.md", "# A\nOne.\n```sh\nls\n```", "# A\nTwo.\n```sh\nls\n```", []),
        ("README.md", "# A\n```sh\nls\n```", "# A\n```sh\nrm\n```", ["install", "release"]),
        ("README.md", "# A\n```sh\nls\n```", "# B\n```sh\nls\n```", ["install", "release"]),
        ("docs/reference/glossary.md", "# A", "# B", []),
    ],
)
def test_only_a_change_that_a_test_can_notice_chooses_shards(commit, path, old, new, expected):
    write(path, old)
    commit()
    write(path, new)
    assert changed.shards_to_run([]) == expected


def test_a_new_a_deleted_and_a_moved_file_count(commit):
    first = commit()
    write(CEL, "a = 1")
    assert changed.shards_to_run([]) == CEL_SHARDS
    second = commit()
    assert changed.shards_to_run([first]) == CEL_SHARDS
    (git.ROOT / CEL).rename(git.ROOT / "noxfile.py")
    commit()
    assert changed.shards_to_run([second]) == CEL_SHARDS


def test_the_change_begins_where_the_branch_has_left_its_upstream(commit):
    commit()
    git.output("branch", "upstream")
    git.output("branch", "--set-upstream-to=upstream")
    write(CEL, "a = 1")
    commit()
    assert changed.shards_to_run([]) == CEL_SHARDS


def test_the_output_has_the_reasons_the_time_and_each_file_without_a_subject(commit, capsys):
    commit()
    for path in (CEL, "mkdocs.yml", "new/one file.c", "new/two.c"):
        write(path, "")
    assert changed.shards_to_run(["--dry-run"]) == []
    output = " ".join(capsys.readouterr().out.split())
    assert f"oracles for lint and explain ({CEL})" in output
    assert 'The subject "manual" needs no shard: mkdocs.yml.' in output
    assert "WARNING: new/one file.c belongs to no subject." in output
    assert "WARNING: new/two.c belongs to no subject." in output
    assert f"roughly {sum(shards()[name].minutes for name in CEL_SHARDS)} minutes" in output


def test_a_shard_is_left_out_only_while_its_files_are_as_at_its_last_pass(commit):
    first = commit()
    write(CEL, "a = 1")
    commit()
    write(CEL, "a = 3")
    passes.record("oracles", passes.source())
    write(CEL, "a = 1")
    assert changed.shards_to_run([first]) == CEL_SHARDS, "that run has tested an uncommitted edit"
    passes.record("oracles", passes.source())
    write("mkdocs.yml", "")
    assert changed.shards_to_run([first]) == CEL_SHARDS[:-1]
    write(CEL, "a = 2")
    assert changed.shards_to_run([first]) == CEL_SHARDS


@pytest.mark.parametrize(
    ("arguments", "message"),
    [([], "no file differs .* ./dev test changed HEAD~3"), (["nothing"], 'no commit "nothing"')],
)
def test_without_a_change_the_command_fails_instead_of_passing(commit, arguments, message):
    commit()
    with pytest.raises(SystemExit, match=message):
        changed.shards_to_run(arguments)


def test_the_command_runs_the_chosen_shards_as_whole_shards(commit, monkeypatch):
    commit()
    write(CEL, "a = 1")
    requests = []
    monkeypatch.setattr(sys, "argv", ["dev", "test", "changed"])
    monkeypatch.setattr(main, "_set_up", lambda *_: None)
    monkeypatch.setattr(main, "_test", lambda _, request: requests.append(request))
    monkeypatch.chdir(plan.ROOT)
    assert main.main() == 0
    assert [request.whole_shards for request in requests] == [CEL_SHARDS]


@pytest.mark.parametrize(
    ("names", "uml", "cores", "expected"),
    [
        (["move", "nodes"], False, 2, 24),
        (["move", "nodes"], True, 2, 8),
        (["move", "nodes"], True, 1, 16),
        (["move", "old-kernel"], True, 2, 20),
    ],
)
def test_the_estimate_knows_which_shards_run_side_by_side(names, uml, cores, expected, monkeypatch):
    twelve = {name: shard._replace(minutes=12) for name, shard in shards().items()}
    monkeypatch.setattr(plan, "groups", lambda: twelve)
    assert plan.minutes(names, uml=uml, cores=cores) == expected
