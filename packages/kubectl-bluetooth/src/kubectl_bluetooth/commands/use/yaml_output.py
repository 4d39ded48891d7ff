"""`kubectl bluetooth use -o yaml`: prints the changes for a repository."""

from __future__ import annotations

from itertools import islice

from ...cluster.claim_output import is_missing
from ...cluster.kubectl import Kubectl, Object
from ...model.claims import single_claim
from ...model.claims.selection import Selection
from ...model.devices.ownership import about_node_keyboard
from ...model.diagnosis import mount_collisions
from ...model.kinds.workloads import WorkloadObject
from ...model.programs.managers import source_of
from ...model.programs.program import Program
from ...model.programs.variables import SDL
from ...model.state.cluster import ClusterState
from ...model.text import readable
from ...model.workloads import SCREEN
from ...terminal import Terminal
from ...terminal.output import to_yaml
from . import environment, hidraw_option, remarks, workload_patch
from .goal import Goal


def print_goal(
    kubectl: Kubectl,
    terminal: Terminal,
    now: ClusterState,
    program: Program,
    goal: Goal,
    screen: str,
) -> None:
    """Print the warnings about a goal to stderr, and then its YAML to stdout."""
    for note in hidraw_option.notes(now, goal.template):
        terminal.say(note)
    if Selection.of(goal.template).hidraw and goal.container.is_privileged:
        for warning in islice(remarks.warnings(now, program, goal, ()), 1):
            terminal.say(warning.text)
    for known in goal.of_node:
        terminal.say(about_node_keyboard(known))
    _print_yaml(kubectl, terminal, goal, screen)


def print_patch(item: WorkloadObject, screen: str, **members: Object) -> None:
    """Print a patch for a workload as a comment, with its screen and further `members`."""
    patch = {name: item.raw[name] for name in ("apiVersion", "kind")}
    patch["metadata"] = {"name": item.name}
    if screen:
        patch["metadata"]["labels"] = {SCREEN: screen}
    print(f"# Add this to the {item.kind}, or use it as a patch for kustomize:")
    for line in to_yaml(patch | members).splitlines():
        print(f"#   {line}")


def _print_yaml(kubectl: Kubectl, terminal: Terminal, goal: Goal, screen: str) -> None:
    """Print the claim template and the patch for the workload as YAML, without applying them.

    The patch is printed as a comment, because `kubectl apply` would treat it as the whole workload.
    Further comments name the mounts that the user has to remove. The default DeviceClass is printed
    too if the template needs it and the cluster lacks it.
    """
    item = goal.item
    plain = workload_patch.without_use(item)
    change = workload_patch.merged(goal.patch_for(plain), environment.patch(plain, goal.variables))
    change = workload_patch.with_whole_lists(item, change)
    terminal.ready()
    default = single_claim.DEVICE_CLASS
    if Selection.of(goal.template).device_class == default and is_missing(kubectl, default):
        print(f"{to_yaml(single_claim.device_class())}\n---")
    print(to_yaml(goal.template.raw))
    print_patch(item, screen, spec=change["spec"])
    if SDL in goal.variables:
        print(f"# {environment.note(goal.variables[SDL])} Remove it with the privilege.")
    if goal.collisions:
        for line in (
            *goal.collisions,
            mount_collisions.what_to_edit(goal.collisions, source_of(item)),
        ):
            print(f"# {readable(str(line))}")
