"""A second `use` keeps the settings of the first, whichever release has stored them."""

import copy
from unittest import mock

import pytest
import yaml
from kubectl_bluetooth import __main__
from kubectl_bluetooth.commands.use import preflight
from kubectl_bluetooth.model.workloads import digest
from kubectl_bluetooth.problem import Problem

from tools.compatibility.samples.workloads import CASES, run_use

from .conftest import having

WORKLOAD = CASES["use-hidraw"].workload
FIRST = "--players 2 --container program"
SETTINGS = [
    "--class unreserved",
    "--class unreserved --js0",
    "--js0",
    "--hidraw",
    "--end-after 10m",
    "--fixed-order",
    "--no-wake-press",
    "--keep-room",
    "--class den --no-wake-press --hidraw --fixed-order --js0 --end-after 90s",
]


@pytest.fixture(autouse=True)
def cluster_with_taints(monkeypatch):
    monkeypatch.setattr(preflight, "has_taints", lambda *_: True)


def use(objects, words):
    """Return the objects after `use` with these words, and what the command has said."""
    workload = f"{objects[0]['kind']}/{objects[0]['metadata']['name']}"
    with mock.patch("kubectl_bluetooth.commands.use.command.use", lambda *given: given[-1]):
        options = __main__.main(["use", workload, "--force", *words.split()])
    terminal = mock.Mock()
    after = run_use(objects, options, terminal)
    return after, "\n".join(call.args[0] for call in terminal.say.call_args_list)


def after(*commands):
    objects = [WORKLOAD]
    for words in commands:
        objects, _ = use(objects, words)
    return objects


def claim_of(objects):
    (entry,) = objects[0]["spec"]["template"]["spec"]["resourceClaims"]
    name = entry["resourceClaimTemplateName"]
    return next(item["spec"] for item in objects if item["metadata"]["name"] == name)


def fresh(words):
    """The claim of a workload that has had no earlier `use`."""
    return claim_of(after(f"{words} --container program"))


@pytest.mark.parametrize("settings", SETTINGS)
def test_each_setting_stays_through_later_commands_and_is_printed(settings):
    second = "--players 4" if settings == "--keep-room" else ""  # one player has no room to keep
    objects, said = use(after(f"{FIRST} {settings}", second), "--preset kiosk --players 3")
    assert claim_of(objects) == fresh(f"--preset kiosk --players 3 {settings}")
    assert claim_of(objects) != fresh("--preset kiosk --players 3")
    assert f"It keeps the earlier options: {settings}. --reset-options drops them." in said


@pytest.mark.parametrize("settings", SETTINGS)
def test_reset_options_drops_each_setting_for_good(settings):
    objects, said = use(after(f"{FIRST} {settings}"), "--players 2 --reset-options")
    assert claim_of(objects) == fresh("--players 2")
    assert f"It drops the earlier options: {settings}." in said
    objects, said = use(objects, "--preset kiosk --players 3")
    assert claim_of(objects) == fresh("--preset kiosk --players 3")
    assert "earlier options" not in said


@pytest.mark.parametrize(
    ("words", "result"),
    [
        ("--class other", "--class other --end-after 10m"),
        ("--class bluetooth-input", "--end-after 10m"),
        ("--end-after 0", "--class den"),
        ("--reset-options --js0", "--js0"),
    ],
)
def test_a_value_on_the_command_line_wins_even_if_it_is_the_default(words, result):
    assert claim_of(after(f"{FIRST} --class den --end-after 10m", words)) == fresh(result)


@pytest.mark.parametrize("preset", ["reader", "kiosk"])
def test_a_setting_for_gamepads_does_not_refuse_other_controllers(preset):
    objects, said = use(after(f"{FIRST} --hidraw --js0 --class den"), f"--preset {preset}")
    assert claim_of(objects) == fresh(f"--preset {preset} --class den")
    assert "fit none of these controllers: --hidraw --js0." in said


@pytest.mark.parametrize("words", ["--players 1", "--players 2 --hidraw", "--preset kiosk"])
def test_keep_room_is_dropped_with_its_cause_if_the_new_command_rules_it_out(words):
    objects, said = use(after(f"{FIRST} --keep-room"), words)
    assert claim_of(objects) == fresh(words)
    assert "It drops the earlier option --keep-room, because" in said


def test_keep_room_is_refused_if_a_kept_setting_rules_it_out():
    objects = after(f"{FIRST} --fixed-order")
    with pytest.raises(Problem, match="--keep-room cannot work here, because with --fixed-order"):
        use(objects, "--players 2 --keep-room")
    objects, _ = use(objects, "--players 2 --keep-room --reset-options")
    assert claim_of(objects) == fresh("--players 2 --keep-room")


def test_a_setting_that_a_rollback_has_taken_away_does_not_return():
    first = after(f"{FIRST} --js0")
    second, _ = use(first, "--players 2 --hidraw")
    objects, _ = use([first[0], *second[1:]], "--players 3")
    assert claim_of(objects) == fresh("--players 3 --js0")


def test_the_settings_return_to_a_workload_that_was_replaced_with_its_manifest():
    objects, _ = use([WORKLOAD, *after(f"{FIRST} --class den")[1:]], "--players 3")
    assert claim_of(objects) == fresh("--players 3 --class den")


def test_undo_forgets_the_settings():
    assert claim_of(after(f"{FIRST} --js0", "--undo", FIRST)) == fresh("--players 2")


def test_a_refusal_because_of_a_kept_setting_names_the_way_out():
    objects = copy.deepcopy(after(f"{FIRST} --js0"))
    objects[0]["spec"]["template"]["spec"]["containers"][1]["securityContext"] = {
        "privileged": True
    }
    with pytest.raises(Problem, match="do without --js0"):
        use(objects, "--players 3")
    assert claim_of(use(objects, "--players 3 --reset-options")[0]) == fresh("--players 3")


@pytest.mark.parametrize("settings", SETTINGS)
def test_yaml_keeps_nothing_and_names_the_difference_on_stderr(settings, capsys):
    _, said = use(after(f"{FIRST} {settings}"), "--preset kiosk --players 3 -o yaml")
    printed = capsys.readouterr().out
    use([WORKLOAD], "--preset kiosk --players 3 --container program -o yaml")
    assert yaml.safe_load(printed)["spec"] == yaml.safe_load(capsys.readouterr().out)["spec"]
    assert "fixed-order" not in printed
    assert f"lacks the options that the workload has now: {settings}." in said


@pytest.mark.parametrize("preset", ["kiosk", "reader"])
def test_a_printed_template_names_no_namespace_and_a_later_use_keeps_it(preset, capsys):
    words = f"--preset {preset} --container program"
    workload, applied, *rights = after(words)
    use([WORKLOAD], f"{words} -o yaml")
    printed = yaml.safe_load(capsys.readouterr().out)
    assert ["reservedFor" in str(item) for item in (applied, printed)] == [True, False]
    (entry,) = workload["spec"]["template"]["spec"]["resourceClaims"]
    entry["resourceClaimTemplateName"] = printed["metadata"]["name"]
    committed = [workload, printed, *rights]
    assert use(copy.deepcopy(committed), words)[0] == committed


@pytest.mark.parametrize("stored", ["0.7.0"], indirect=True)
def test_a_new_annotation_renames_a_template_but_the_stated_defaults_do_not(stored):
    objects = stored.json("use-hidraw")
    again = run_use(copy.deepcopy(objects), CASES["use-hidraw"].options)
    spec = objects[1]["spec"]
    spec["metadata"]["annotations"] = {"bluetooth.liken.sh/switch-off-idle": "true"}
    (entry,) = again[0]["spec"]["template"]["spec"]["resourceClaims"]
    name = f"emulator-{digest(['deployment', 'emulator', spec])}"
    assert entry["resourceClaimTemplateName"] == name


@pytest.mark.parametrize("stored", having("use-hidraw.json"), indirect=True)
def test_the_hidraw_device_of_each_release_stays(stored):
    objects, _ = use(stored.json("use-hidraw"), "--players 3")
    assert claim_of(objects) == fresh("--players 3 --hidraw")


@pytest.mark.parametrize("stored", having("use-mounts.json"), indirect=True)
def test_no_setting_is_read_into_a_template_that_had_none(stored):
    objects, said = use(stored.json("use-mounts"), "--players 3")
    assert (claim_of(objects), "earlier options" in said) == (fresh("--players 3"), False)


@pytest.mark.parametrize("stored", ["0.3.0"], indirect=True)
def test_no_wake_press_is_read_from_a_game_whose_preset_had_that_press(stored):
    _, said = use(stored.json("use-statefulset"), "--preset kiosk")
    assert "keeps the earlier options: --no-wake-press." in said
