"""`kubectl bluetooth doctor`: finds out from outside the cluster why something does not work.

Most checks read objects from the API server. What cannot be read is reported as "not visible here",
and never as correct. The checks of each node run on that node, as `bluetooth-operator doctor` in
the operator's pod.
"""

from __future__ import annotations

from concurrent.futures import ThreadPoolExecutor
from dataclasses import asdict, replace
from functools import partial
from itertools import chain

from ...cluster import read_cluster
from ...cluster.kubectl import Kubectl, KubectlError
from ...cluster.lists import Lists
from ...cluster.read_cluster import APP_LABEL, OPERATOR, RELAY
from ...cluster.taints import has_taints
from ...model.finding import Finding, Unchecked
from ...model.installation.operator_release import too_old
from ...model.kinds.claims import Claim
from ...model.kinds.peripherals import Peripheral
from ...model.kinds.pods import Pod
from ...problem import OK, UNFINISHED
from ...terminal import Terminal
from ...terminal.output import write
from . import devices, host_bus, relays
from .cluster import (
    checks,
    feature_gates,
    installed_kinds,
    kubernetes,
    run_check,
    who_may_read_keys,
)
from .keys_in_other_namespaces import find_keys_elsewhere
from .nodes import on_node
from .page import findings as of_the_page
from .summary import summary
from .survey import read_workloads, survey
from .workloads import findings as of_workloads
from .workloads import without_tolerations

_STYLES = {"ok": "green", "problem": "bold red", "warning": "yellow", "not visible here": "dim"}


def doctor(kubectl: Kubectl, terminal: Terminal, output: str, *, shows_all: bool = False) -> int:
    """Run all checks of `kubectl bluetooth doctor`, and print the findings.

    `output` is "json", "yaml", or empty for text. A terminal gets only a summary, unless
    `shows_all` is set. Returns the exit status, which is `UNFINISHED` if any finding is a problem.
    """
    terminal.wait()
    # This check runs first and lets a KubectlError end the command. Without a connection, all other
    # checks would report the same error.
    findings = list(kubernetes(kubectl.versions))
    with ThreadPoolExecutor() as pool:
        running = pool.submit(read_cluster.running_pods, kubectl, OPERATOR, RELAY)
        rights = pool.submit(who_may_read_keys, kubectl)
        gates = pool.submit(feature_gates, kubectl)
        found = survey(kubectl)
        pods = _of_app(running.result(), OPERATOR)
        stranded, about_relays = _relays(found, _of_app(running.result(), RELAY))
        of_nodes = pool.map(partial(on_node, kubectl), pods or ())
        of_page = pool.submit(of_the_page, kubectl, found)
        of_programs = pool.submit(_workloads, kubectl, found, pods or [], stranded)
        left, about_keys = find_keys_elsewhere(kubectl, found)
    if about_release := too_old(pods or ()):
        findings.append(Finding("warning", about_release))
    findings += [rights.result(), *gates.result(), *installed_kinds(kubectl, found)]
    served = None if pods is None else {pod.spec.node_name for pod in pods}
    for check in checks(served, left, lacks_rbac=rights.result().status == "problem"):
        findings += run_check(found, check)
    peripherals = _peripherals(found)
    of_household = [*devices.findings(peripherals, served), *of_programs.result()]
    findings += about_relays
    findings += [*about_keys, *of_household, *of_page.result(), *chain.from_iterable(of_nodes)]
    if pods is None:
        cause = "The pods of the operator cannot be listed."
        findings.append(Unchecked.of("The nodes", cause))
    if output:
        terminal.ready()
        findings = [
            replace(finding, command=terminal.runnable(finding.command)) for finding in findings
        ]
        write({"findings": [asdict(finding) for finding in findings]}, output)
    elif shows_all or terminal.is_piped:
        _print(terminal, findings)
    else:
        shown, others = summary(findings, of_household, peripherals)
        _print(terminal, shown)
        terminal.result(others, _STYLES["not visible here"])
    return UNFINISHED if any(finding.status == "problem" for finding in findings) else OK


def _of_app(pods: list[Pod] | None, app: str) -> list[Pod] | None:
    return None if pods is None else [pod for pod in pods if pod.labels.get(APP_LABEL) == app]


def _relays(found: Lists, pods: list[Pod] | None) -> tuple[set[str], list[Finding]]:
    """Return the pods whose node has no relay that stays, and the findings about these nodes.

    `pods` are the running pods of the relay. Other checks report a list that has failed.
    """
    if pods is None or read_cluster.CLAIM in found.errors:
        return set(), []
    stranded = relays.stranded_pods(map(Claim.parse, found.items(read_cluster.CLAIM)), pods)
    return set[str]().union(*stranded.values()), list(relays.findings(stranded, pods))


def _peripherals(found: Lists) -> list[Peripheral]:
    """Return the paired devices. The check of their conditions reports a failed list."""
    try:
        return Peripheral.parse_all(found.items(read_cluster.PERIPHERAL))
    except KubectlError:
        return []


def _workloads(
    kubectl: Kubectl, found: Lists, operators: list[Pod], stranded: set[str]
) -> list[Finding]:
    """Read the cluster, and return the findings about the workloads that use controllers."""
    try:
        cluster = read_workloads(kubectl, found)
        evicted = list(without_tolerations(cluster, partial(has_taints, kubectl)))
    except KubectlError as error:
        return [Unchecked.of("Pods and their claims", error)]
    return [*of_workloads(cluster, stranded), *evicted, *host_bus.findings(cluster, operators)]


def _print(terminal: Terminal, findings: list[Finding]) -> None:
    for finding in findings:
        terminal.result(f"{finding.status}: {finding.text}", _STYLES[finding.status])
        if finding.command:
            terminal.result(f"    {finding.command}")
