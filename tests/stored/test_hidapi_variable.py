"""What a later `use` does with SDL's variable, which an earlier one has stored in a workload."""

import pytest
from kubectl_bluetooth.commands.use.command import Options
from kubectl_bluetooth.model.claims.selection import Selection
from kubectl_bluetooth.model.programs.variables import SDL

from tools.compatibility.samples.workloads import CASES, run_use

ON = {"name": SDL.name, "value": "1"}


def program_in(objects):
    return objects[0]["spec"]["template"]["spec"]["containers"][1]


def use(objects, undo=False, container="", **selected):
    selection = Selection(**selected)
    options = Options("deployment/program", selection, undo=undo, container=container, force=True)
    return run_use(objects, options)


def variables(objects):
    return [entry["value"] for entry in program_in(objects)["env"] if entry["name"] == SDL.name]


@pytest.fixture
def converted():
    """A privileged workload after `use`."""
    objects = use([CASES["use-privileged"].workload], players=2)
    assert variables(objects) == ["0"]
    return objects


def end_the_privilege(objects):
    program_in(objects)["securityContext"] = {}


def set_another_value(objects):
    program_in(objects)["env"] = [ON]


def take_the_variable_over(objects):
    del objects[0]["metadata"]["annotations"][SDL.annotation]


# What the user changes and the options of the next `use` -> the values of the variable afterwards.
NEXT_USE = {
    "nothing": (None, {}, ["0"]),
    "--undo": (None, {"undo": True}, []),
    "--hidraw": (None, {"hidraw": True}, []),
    "only a remote": (None, {"preset": "kiosk"}, []),
    "another container": (None, {"container": "proxy"}, []),
    "the privilege is gone": (end_the_privilege, {}, []),
    "a value of the user": (set_another_value, {}, ["1"]),
    "a value of the user, and --undo": (set_another_value, {"undo": True}, ["1"]),
    "the user's own 0, and --hidraw": (take_the_variable_over, {"hidraw": True}, ["0"]),
}


@pytest.mark.parametrize(("change", "options", "values"), NEXT_USE.values(), ids=NEXT_USE)
def test_use_removes_only_its_own_variable(converted, change, options, values):
    if change:
        change(converted)
    after = use(converted, **options)
    assert variables(after) == values
    is_marked = SDL.annotation in after[0]["metadata"].get("annotations", {})
    assert is_marked == (values == ["0"] and not change)
