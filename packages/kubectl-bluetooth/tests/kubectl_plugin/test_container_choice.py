"""Which container of a workload gets the claim, and which paths its program has to open."""

import pytest
from kubectl_bluetooth.commands.use import fixed_paths, workload_patch
from kubectl_bluetooth.commands.use.container_choice import container_of
from kubectl_bluetooth.model.claims.selection import Selection
from kubectl_bluetooth.model.claims.template import template
from kubectl_bluetooth.problem import Problem

from .household import GAME

FOLDERS = {"input": "/dev/input", "udev": "/run/udev/data", "file": "/dev/input/js0"}


def deployment(containers, annotations=None):
    """`containers` is a text such as "browser x11:sidecar:privileged:udev"."""
    volumes = [{"name": name, "hostPath": {"path": path}} for name, path in FOLDERS.items()]
    spec = {"containers": [], "initContainers": [], "volumes": volumes}
    for text in containers.split():
        name, *marks = text.split(":")
        mounted = [mark for mark in marks if mark in FOLDERS]
        container = {
            "name": name,
            "securityContext": {"privileged": "privileged" in marks},
            "volumeMounts": [{"name": mark, "mountPath": FOLDERS[mark]} for mark in mounted],
            "resources": {"claims": [{"name": "bluetooth"}] * ("claim" in marks)},
        }
        if "sidecar" in marks:
            container["restartPolicy"] = "Always"
        is_initial = "sidecar" in marks or "init" in marks
        spec["initContainers" if is_initial else "containers"].append(container)
    pod = {"metadata": {"annotations": annotations or {}}, "spec": spec}
    metadata = {"name": "home-kodi", "namespace": "games"}
    return {"kind": "Deployment", "metadata": metadata, "spec": {"template": pod}}


CHOICES = {
    "a kiosk whose X server is a sidecar": ("browser x11:sidecar:privileged:udev", "x11"),
    "a compositor that mounts the devices": ("kodi cage:input", "cage"),
    "a mount of one device": ("proxy robot:file", "robot"),
    "udev without the privilege reaches no device": ("kodi metrics:udev", "kodi"),
    "a chart that sorts its containers": ("gluetun:privileged main", "main"),
    "the name app": ("a-proxy app", "app"),
    "the name of the workload before main": ("main kodi", "kodi"),
    "the only privileged one": ("proxy player:privileged", "player"),
    "two privileged ones": ("first vpn:privileged player:privileged", "first"),
    "two mounts, and a name": ("logger:input kodi:input main", "kodi"),
    "an init container that ends": ("player chmod:init:privileged:input", "player"),
    "the claim stays where it is": ("browser:claim x11:sidecar:privileged:udev", "browser"),
}


@pytest.mark.parametrize(("containers", "chosen"), CHOICES.values(), ids=CHOICES)
def test_the_claim_goes_to_the_container_that_reads_input(containers, chosen):
    assert container_of(deployment(containers), "")["name"] == chosen


def test_what_the_user_has_stated_comes_before_a_guess():
    default = {"kubectl.kubernetes.io/default-container": "browser"}
    item = deployment("browser x11:sidecar:input setup:init", default)
    assert [container_of(item, wanted)["name"] for wanted in ("", "x11")] == ["browser", "x11"]
    with pytest.raises(Problem, match="These exist: browser, x11"):
        container_of(item, "setup")


def test_the_patch_for_a_sidecar_changes_the_init_containers_and_keeps_their_order():
    item = deployment("browser setup:init x11:sidecar")
    patch = workload_patch.patch_to_add_claim(item, "t", "x11", by_annotation=False)
    spec = workload_patch.with_whole_lists(item, patch)["spec"]["template"]["spec"]
    assert "containers" not in spec
    assert spec["initContainers"] == [
        {"name": "setup"},
        {"name": "x11", "resources": {"claims": [{"name": "bluetooth"}]}},
    ]


ONE, FOUR = template(GAME, Selection()), template(GAME, Selection(players=4))
JS0 = template(GAME, Selection(js0=True))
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
    fixed_paths.check_js0(JS0, container_of(deployment("robot"), ""))
    with pytest.raises(Problem, match="is privileged"):
        fixed_paths.check_js0(JS0, container_of(deployment("robot:privileged"), ""))
