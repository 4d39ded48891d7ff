"""`kubectl bluetooth use --page-only`: changes the web page's rights over a workload."""

from __future__ import annotations

from ...cluster import page_rights
from ...cluster.kubectl import Kubectl
from ...model.kinds.workloads import WorkloadObject
from ...model.workloads import BEFORE
from ...problem import OK, Problem
from ...terminal import Terminal, steps
from .options import Options


def change_rights(
    kubectl: Kubectl, terminal: Terminal, item: WorkloadObject, options: Options
) -> int:
    """Run `use --page-only`: open the workload to the web page, or revoke that with --undo."""
    workload = item.workload
    if not options.undo and BEFORE not in item.annotations:
        raise Problem(f'First give it controllers: "{workload.use}".')
    if not options.undo and (problem := page_rights.obstacle(kubectl)):
        raise Problem(problem)
    change = page_rights.steps_to_revoke if options.undo else page_rights.steps_to_grant
    plan = list(change(kubectl, workload))
    steps.show(terminal, plan)
    if not options.dry_run:
        steps.run(plan)
    elif plan:
        terminal.say(steps.DRY_RUN)
    return OK
