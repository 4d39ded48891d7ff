"""Which container of a workload gets the claim, and which paths its program has to open."""

import shlex
from dataclasses import replace
from functools import partial
from unittest import mock

import pytest
from kubectl_bluetooth import __main__
from kubectl_bluetooth.commands.use import fixed_paths, workload_patch
from kubectl_bluetooth.commands.use.container_choice import ask, container_of
from kubectl_bluetooth.commands.use.options import Options
from kubectl_bluetooth.model.diagnosis import privilege
from kubectl_bluetooth.model.diagnosis.input_reader import doubt
from kubectl_bluetooth.model.kinds.claims import Template
from kubectl_bluetooth.model.kinds.workloads import WorkloadObject
from kubectl_bluetooth.model.programs.program import Program
from kubectl_bluetooth.model.state.cluster import ClusterState
from kubectl_bluetooth.problem import UNFINISHED, Problem

from .household import template_with

FOLDERS = {
    "input": "/dev/input",
    "udev": "/run/udev/data",
    "file": "/dev/input/js0",
    "dri": "/dev/dri",
}
DEFAULT = "kubectl.kubernetes.io/default-container"
STATED = "bluetooth.liken.sh/container"


def deployment(text, annotations=None):
    """`text` has its name and its containers, such as "kiosk browser x11:sidecar:privileged"."""
    workload, *containers = text.split()
    volumes = [{"name": name, "hostPath": {"path": path}} for name, path in FOLDERS.items()]
    spec = {"containers": [], "initContainers": [], "volumes": volumes}
    for words in containers:
        name, *marks = words.split(":")
        mounted = [mark for mark in marks if mark in FOLDERS]
        container = {
            "name": name,
            "securityContext": {"privileged": "privileged" in marks},
            "volumeMounts": [{"name": mark, "mountPath": FOLDERS[mark]} for mark in mounted],
            "resources": {
                "claims": [{"name": mark} for mark in marks if mark in ("bluetooth", "gpu")],
                "limits": {mark: "1" for mark in marks if "/" in mark},
            },
        }
        if "sidecar" in marks:
            container["restartPolicy"] = "Always"
        is_initial = "sidecar" in marks or "init" in marks
        spec["initContainers" if is_initial else "containers"].append(container)
    pod = {"metadata": {"annotations": annotations or {}}, "spec": spec}
    metadata = {"name": workload, "namespace": "games"}
    item = {"kind": "Deployment", "metadata": metadata, "spec": {"template": pod}}
    return WorkloadObject.parse(item)


ASKS = ""
GAMEPAD = template_with().devices
KEYBOARD = template_with(preset="kiosk").devices
BOTH = template_with(preset="kiosk", players=2).devices
ANY = template_with(preset="reader").devices
# A workload -> the container that gets a gamepad.
CHOICES = {
    "tv kodi": "kodi",
    "tv vpn:privileged": "vpn",
    "tv player chmod:init:privileged:input": "player",
    # Mounts
    "tv cache game:sidecar:privileged:udev": "game",
    "tv proxy robot:file": "robot",
    "tv kodi metrics:udev": ASKS,
    "tv logger:input kodi:input": ASKS,
    # Names
    "kodi vpn kodi": "kodi",
    "home-pegasus syncthing pegasus": "pegasus",
    "kodi-livingroom pulseaudio kodi:dri": "kodi",
    "my.retro-arch.den web retro-arch": "retro-arch",
    "nokodi vpn kodi": ASKS,
    "tv gluetun:privileged main": "main",
    "tv a-proxy app": "app",
    "kodi main kodi": "kodi",
    "kodi-vpn vpn kodi": "kodi",
    "arcade-vpn retroarch vpn": ASKS,
    "tailscale-arcade mame tailscale": ASKS,
    "kodi-lircd kodi lircd": ASKS,
    "home-assistant-editor main editor": ASKS,
    # Privilege is no evidence.
    "arcade retroarch vpn:privileged": ASKS,
    "arcade proxy player:privileged": ASKS,
    "arcade mame:dri tailscale:privileged": ASKS,
    # A GPU alone does not decide.
    "emulator filebrowser retroarch:gpu.intel.com/i915": ASKS,
    "home assistant frigate:nvidia.com/gpu": ASKS,
    # Several signs
    "home-kodi logger:input kodi:input main": "kodi",
    "kodi-lircd kodi:gpu lircd": "kodi",
    "tv game:input:dri encoder:dri": "game",
    "kodi kodi lircd:input": ASKS,
    "kodi kodi xorg:dri": ASKS,
    "tv kodi:dri lircd:input": ASKS,
    # The claim stays where it is.
    "kiosk browser:bluetooth x11:sidecar:privileged:udev": "browser",
}


@pytest.mark.parametrize(("text", "chosen"), CHOICES.items())
def test_a_container_is_chosen_only_if_the_evidence_agrees_on_it(text, chosen):
    assert container_of(deployment(text), GAMEPAD, "") == chosen
    name, *containers = text.split()
    assert container_of(deployment(" ".join((name, *reversed(containers)))), GAMEPAD, "") == chosen


# A workload -> the container that gets a gamepad, a keyboard, and both.
BY_KIND = {
    "tv kodi": ("kodi", "kodi", "kodi"),
    "tv xorg": ("xorg", "xorg", "xorg"),
    "kodi kodi:input vpn": ("kodi", "kodi", "kodi"),
    "kodi kodi vpn": ("kodi", ASKS, ASKS),
    "kodi kodi:input gfx:input": ("kodi", ASKS, ASKS),
    "kodi kodi lircd:input": (ASKS, ASKS, ASKS),
    "wall browser xorg:privileged:input:udev": (ASKS, "xorg", ASKS),
    "kiosk browser x11:sidecar:privileged:udev": (ASKS, "x11", ASKS),
    "tv cage:input:dri kodi:dri": (ASKS, "cage", ASKS),
    "desktop desktop xorg": ("desktop", ASKS, ASKS),
    "desktop desktop xorg:input": ("desktop", "xorg", ASKS),
    "desktop desktop:input xorg:input": ("desktop", ASKS, ASKS),
    "home-weston browser weston": (ASKS, ASKS, ASKS),
}


@pytest.mark.parametrize(("text", "chosen"), BY_KIND.items())
def test_the_evidence_depends_on_the_kind_of_device_and_not_on_kubectls_default(text, chosen):
    for default in ("", *(words.partition(":")[0] for words in text.split()[1:])):
        item = deployment(text, {DEFAULT: default})
        assert tuple(container_of(item, kind, "") for kind in (GAMEPAD, KEYBOARD, BOTH)) == chosen
        assert container_of(item, ANY, "") == container_of(item, BOTH, "")


def test_what_the_user_has_stated_comes_before_the_evidence():
    item = deployment("kiosk browser x11:sidecar:input vpn setup:init")
    choose = partial(container_of, item, KEYBOARD)
    assert [choose(wanted) for wanted in ("", "browser")] == ["x11", "browser"]
    assert [choose("", before) for before in ("vpn", "gone")] == ["vpn", "x11"]
    with pytest.raises(Problem, match="These exist: browser, vpn, x11"):
        choose("setup")


ARCADE = deployment("arcade tailscale:privileged mame:dri")


def answering(answer):
    terminal = mock.Mock(interactive=True)
    terminal.ask.return_value = answer
    return terminal


@pytest.mark.parametrize(("answer", "chosen"), [("1", "mame"), ("2", "tailscale"), ("mame",) * 2])
def test_the_question_lists_the_likely_container_first(answer, chosen):
    terminal = answering(answer)
    assert ask(terminal, ARCADE, GAMEPAD, Options("arcade")) == chosen
    listed = [call.args[0] for call in terminal.say.call_args_list[1:]]
    assert listed == ["  1. mame, which has a GPU", "  2. tailscale"]


@pytest.mark.parametrize("answer", ["", "0", "3", "-1", "y", "²"])
def test_any_other_answer_chooses_nothing(answer):
    with pytest.raises(Problem, match="Nothing was changed") as raised:
        ask(answering(answer), ARCADE, GAMEPAD, Options("arcade"))
    assert raised.value.status == UNFINISHED


def options_of(words):
    with mock.patch("kubectl_bluetooth.commands.use.command.use", lambda *given: given[-1]):
        return __main__.main(words)


@pytest.mark.parametrize(
    "words",
    [
        "",
        "--players 4 --preset kiosk --js0 --end-after 90 --class den --timeout 0 --force",
        "--class bluetooth-input --end-after 0 --reset-options --remove-mounts --dry-run",
        "-o yaml --fixed-order --no-wake-press --hidraw -- 'Ann $HOME' -x",
    ],
)
def test_a_script_gets_its_own_command_for_each_container(words, terminal):
    options = options_of(["use", "deployment/arcade", *shlex.split(words)])
    with pytest.raises(Problem, match="Nothing was changed") as raised:
        ask(terminal, ARCADE, GAMEPAD, options)
    assert raised.value.status == UNFINISHED
    commands = [shlex.split(line)[2:] for line in str(raised.value).splitlines()[1:]]
    expected = [replace(options, container=name) for name in ("mame", "tailscale")]
    assert list(map(options_of, commands)) == expected


def program(text, stated="", annotations=None):
    """A workload to which `use` has given its claim."""
    item = deployment(text, annotations)
    made = template_with().raw
    made["metadata"]["annotations"] = {STATED: stated} if stated else {}
    return Program(item.workload, item, templates=[Template.parse(made)])


# A stored workload -> the container that doctor suggests instead, and whether it is certain.
DOUBTS = {
    "kodi-livingroom pulseaudio:bluetooth kodi:dri": ("kodi", True),
    "emulator filebrowser:bluetooth retroarch:gpu.intel.com/i915": ("retroarch", False),
    "arcade mame:dri tailscale:privileged:bluetooth": ("mame", False),
    "arcade retroarch vpn:privileged:bluetooth": ("retroarch", False),
    "arcade retroarch zerotier:privileged:bluetooth": ("retroarch", False),
    "arcade-vpn retroarch vpn:bluetooth": ("retroarch", False),
    "kodi kodi:bluetooth lircd:input": ("lircd", False),
    "arcade retroarch:bluetooth cache": None,
    "arcade retroarch:privileged:bluetooth vpn:privileged": None,
    "arcade retroarch:privileged:bluetooth": None,
    "kodi kodi:bluetooth encoder:dri": None,
}


@pytest.mark.parametrize(("text", "expected"), DOUBTS.items())
def test_doctor_doubts_a_container_by_the_same_evidence(text, expected):
    stored = program(text)
    found = doubt(stored, stored.model_pod, GAMEPAD)
    assert (found and (found.likely, found.is_certain)) == expected


@pytest.mark.parametrize(
    ("text", "for_gamepad", "for_keyboard"),
    [
        ("wall browser:bluetooth xorg:privileged:input:udev", None, "xorg"),
        ("desktop desktop:bluetooth:gpu xorg", None, "xorg"),
        ("desktop desktop xorg:bluetooth", "desktop", None),
    ],
)
def test_doctor_expects_a_keyboard_at_the_display_server(text, for_gamepad, for_keyboard):
    stored = program(text, annotations={DEFAULT: text.split()[1].partition(":")[0]})
    found = [doubt(stored, stored.model_pod, kind) for kind in (GAMEPAD, KEYBOARD)]
    assert [it and it.likely for it in found] == [for_gamepad, for_keyboard]


@pytest.mark.parametrize(
    ("more", "is_advised"),
    [({}, False), ({"stated": "vpn"}, True), ({"annotations": {DEFAULT: "vpn"}}, False)],
)
def test_nobody_is_advised_to_remove_the_privilege_of_a_likely_sidecar(more, is_advised):
    stored = program("arcade retroarch vpn:privileged:bluetooth", **more)
    spec = stored.model_pod.spec
    found = privilege.warnings(ClusterState(), stored, spec, spec.containers[1], ONE.devices)
    assert any("remove privileged" in finding.text for finding in found) is is_advised
    assert (doubt(stored, stored.model_pod, GAMEPAD) is None) is is_advised


def test_a_claim_that_the_user_has_put_into_a_later_container_is_not_doubted():
    stored = replace(program("kodi kodi vpn:bluetooth"), templates=[])
    assert doubt(stored, stored.model_pod, GAMEPAD) is None


def test_the_patch_for_a_sidecar_changes_the_init_containers_and_keeps_their_order():
    item = deployment("kiosk browser setup:init x11:sidecar")
    patch = workload_patch.patch_to_add_claim(item, "t", "x11", by_annotation=False)
    spec = workload_patch.with_whole_lists(item, patch)["spec"]["template"]["spec"]
    assert "containers" not in spec
    assert spec["initContainers"] == [
        {"name": "setup"},
        {"name": "x11", "resources": {"claims": [{"name": "bluetooth"}]}},
    ]


ONE = template_with()
FOUR = template_with(players=4)
JS0 = template_with(js0=True)
# The claim before and after, and whether a mount goes away -> a part of the notes.
PATHS = {
    "nothing is taken away": (None, ONE, False, ""),
    "the same claim": (ONE, ONE, False, ""),
    "a mount goes away": (None, ONE, True, "by-request/pad/js. If it can open only /dev/input/js0"),
    "with js0": (None, JS0, True, "has to open /dev/input/js0 or"),
    "more players": (ONE, FOUR, False, "has to open /dev/input/by-request/pad-1/joystick"),
    "js0 is forgotten": (JS0, ONE, False, "It loses /dev/input/js0."),
}


@pytest.mark.parametrize(("before", "after", "loses_mount", "part"), PATHS.values(), ids=PATHS)
def test_use_says_which_path_to_open_when_it_takes_one_away(before, after, loses_mount, part):
    said = " ".join(fixed_paths.notes(before, after, loses_mount=loses_mount))
    assert (part in said, bool(said)) == (True, bool(part))


def test_js0_is_refused_for_a_privileged_container_whose_js0_is_the_nodes():
    fixed_paths.check_js0(JS0, *deployment("a robot").template.spec.containers)
    with pytest.raises(Problem, match="is privileged"):
        fixed_paths.check_js0(JS0, *deployment("a robot:privileged").template.spec.containers)
