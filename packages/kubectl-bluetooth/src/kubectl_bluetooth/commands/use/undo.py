"""`kubectl bluetooth use --undo`: takes the controllers away from a workload."""

from __future__ import annotations

from functools import partial

from ...cluster import page_rights, read_cluster
from ...cluster.kubectl import Kubectl
from ...cluster.read_cluster import TEMPLATES
from ...model.kinds.claims import Devices
from ...model.kinds.workloads import WorkloadObject
from ...model.programs.program import REPLICAS, allocated_to, program_of
from ...model.workloads import SCREEN
from ...problem import OK
from ...terminal import Terminal, steps
from . import environment, mount_removal, node_choice, reserving, workload_patch
from .changes import workload_changes


def undo(kubectl: Kubectl, terminal: Terminal, item: WorkloadObject, dry_run: bool) -> int:
    """Run `use --undo`, which takes the controllers away from a workload.

    This removes the claim, its templates, the reservations of its keyboards and the web page's
    rights over the workload. It restores the earlier strategy and mounts. Returns the exit status.
    """
    workload = item.workload
    cluster = read_cluster.read(kubectl, workload.namespace)
    change = workload_patch.merged(
        workload_patch.patch_to_remove_claim(item),
        mount_removal.restoring(item),
        environment.patch(item, {}),
        node_choice.releasing(item),
        {"metadata": {"annotations": {REPLICAS: None}}} if REPLICAS in item.annotations else {},
        {"metadata": {"labels": {SCREEN: None}}} if SCREEN in item.labels else {},
    )
    paths = mount_removal.restored_paths(item)
    of_mounts = f"mount {' and '.join(paths)} again" if paths else ""
    of_node = "remove its nodeSelector" if "spec" in node_choice.releasing(item) else ""
    of_screen = "take it off its screen" if SCREEN in item.labels else ""
    phrases = of_mounts, *environment.phrases(item, {}), of_node, of_screen
    taking = "take its controllers away"
    plan = [
        *page_rights.steps_to_revoke(kubectl, workload),
        *workload_changes(kubectl, cluster, item, change, *phrases, of_claims=taking),
    ]
    for name in (found.name for found in program_of(cluster, workload).templates):
        text = f"Delete the ResourceClaimTemplate {name}"
        plan.append((text, partial(kubectl.delete, TEMPLATES, name)))
    plan += reserving.steps_to_release(
        kubectl, terminal, cluster, program_of(cluster, workload), Devices()
    )
    held = allocated_to(cluster, program_of(cluster, workload))
    steps.show(terminal, plan, mount_removal.notes_for_undo(item, held))
    if plan and dry_run:
        terminal.say(steps.DRY_RUN)
    elif plan:
        steps.run(plan)
        terminal.say(f"The controllers of {workload} are free when its pod has ended.")
    return OK
