"""Lists all checks of the command `doctor`, which diagnoses Bluetooth problems on one node.

This module contains the checks for AppArmor, Kubernetes, CDI, the relay, the operator and udev.

Each check examines the `Facts` that were collected about the node, and does no I/O. It yields
findings: messages that say what is fine, what is wrong, or what could not be checked.

`kubectl bluetooth doctor` prints these findings together with its own. A problem that both can find
is described in the same words by both.
"""

from __future__ import annotations

import re
from collections.abc import Iterator

from ..plan.claims.eviction_after_device_change import HOW_TO_RESTART
from .bluetoothd_checks import (
    bluetoothd,
    build_warning,
    host_bus,
    image,
    other_daemons,
    settings,
    untested_bluez,
)
from .facts import Facts
from .finding import (
    FROM_OUTSIDE,
    INSTALL,
    INSTALL_AGAIN,
    Finding,
    not_visible,
    ok,
    problem_finding,
)
from .radio_checks import autosuspend, modules, radios, rfkill, switch_controllers

OLDEST_KUBERNETES = (1, 34)  # the first release with resource.k8s.io/v1


def apparmor(facts: Facts) -> Iterator[Finding]:
    """Check that AppArmor neither confines this pod nor has denied Bluetooth programs anything."""
    profile = facts.files.profile
    if not facts.files.on_node and profile:
        text = (
            f"The AppArmor profile {profile} applies to this pod, so it cannot use D-Bus. The"
            " DaemonSet needs appArmorProfile: {type: Unconfined}, which the manifests have."
        )
        yield problem_finding(f"{text} {INSTALL_AGAIN}", INSTALL)
    if facts.files.denials is None:
        command = "sudo dmesg | grep apparmor=.DENIED"
        yield not_visible("What AppArmor has denied. Run this on the node:", command)
    elif facts.files.denials:
        text = f"AppArmor has denied something to a Bluetooth program: {facts.files.denials[-1]}"
        yield problem_finding(text, "sudo aa-status")
    else:
        yield ok("The log of the kernel has no denial of AppArmor for a Bluetooth program.")


def cluster(facts: Facts) -> Iterator[Finding]:
    """Check that the API server answers, that it is new enough, and that it knows this node."""
    found = facts.cluster
    if found is None:
        yield not_visible("The API server, because no kubeconfig can be used.", FROM_OUTSIDE)
        return
    if found.version is None:
        text = f"The API server cannot be used, so nothing is published or paired: {found.error}"
        yield problem_finding(text, "kubectl get --raw=/readyz")
        return
    name = "Kubernetes v{}.{}".format(*found.version)
    if found.version < OLDEST_KUBERNETES:
        text = f"{name} is too old. The operator needs 1.34 or newer. Update the cluster."
        yield problem_finding(text, "kubectl get nodes")
    else:
        yield ok(name)
    if found.node is None:
        text = f"The cluster has no node {facts.node}, so no pod gets its devices. Use --node NAME:"
        yield problem_finding(text, "kubectl get nodes")
    gate = "The feature gate DRADeviceTaints. It is on by default since Kubernetes 1.36."
    yield not_visible(gate, FROM_OUTSIDE)


def crds(facts: Facts) -> Iterator[Finding]:
    """Check that the CustomResourceDefinitions know every field of this operator."""
    if facts.cluster is None or facts.cluster.node is None:
        return  # The check `cluster` says why.
    missing = facts.cluster.missing_fields
    if missing is None:
        yield not_visible("Whether the CRDs are as new as the operator.")
    elif missing:
        more = f" and {len(missing) - 1} more fields" if len(missing) > 1 else ""
        text = (
            "The CRDs are older than the operator, so the status of its objects can be outdated."
            f" They lack {missing[-1]}{more}. With Helm, upgrade with the value crds=true."
            " Otherwise run this in the clone from which you have installed:"
        )
        yield problem_finding(text, "kubectl apply --server-side -f deploy/crds.yaml")
    else:
        yield ok("The CRDs are as new as the operator.")


def cdi(facts: Facts) -> Iterator[Finding]:
    """Check that CDI, which gives devices to pods, is enabled in the container runtime."""
    node = (facts.cluster and facts.cluster.node) or {}
    name = node.get("status", {}).get("nodeInfo", {}).get("containerRuntimeVersion", "")
    found = re.match(r"containerd://(\d+)\.(\d+)", name)
    version = (int(found[1]), int(found[2])) if found else None
    effect = "so pods with a claim have no /dev/input."
    by_default = version and version >= (2, 0)
    option = facts.files.cdi
    if version and version < (1, 7):
        text = f"{name} does not know CDI, {effect} Update it to containerd 2."
        yield problem_finding(text, "kubectl get nodes --output=wide")
    elif option == "off" or (option == "absent" and version and not by_default):
        text = (
            f"CDI is off in containerd, {effect} Set enable_cdi = true in its configuration, and"
            " restart it:"
        )
        yield problem_finding(text, f"sudo systemctl restart {facts.files.containerd}")
    elif name.startswith("cri-o://") or option == "on" or (option and by_default):
        yield ok("The container runtime gives devices to pods (CDI).")
    else:
        text = "Whether CDI is on in the container runtime. It is by default since containerd 2."
        # crictl asks the runtime that the kubelet uses. The program containerd on the PATH can
        # belong to Docker instead.
        yield not_visible(text, "sudo crictl info | grep enableCDI")


def relay(facts: Facts) -> Iterator[Finding]:
    """Check that the relay, which forwards input events to pods, answers and reports no errors.

    Each distinct error is yielded as a problem, with a command that solves or explains it.
    """
    pods = f"pods --namespace={facts.namespace} --selector=app.kubernetes.io/name=uinputrelay"
    if facts.relay is None:
        text = f"The relay on node {facts.node} does not answer, so pods receive no input."
        yield problem_finding(text, f"kubectl describe {pods}")
        return
    errors = {
        error
        for peripheral in facts.relay.peripherals
        for error in (peripheral.error, *(node.error for node in peripheral.nodes))
        if error
    }
    for error in sorted(errors):
        text = f"The relay on node {facts.node} reports an error: {error}."
        device = re.search("/dev/(uinput|uhid)", error)
        if device and re.search("Permission denied|Operation not permitted", error):
            yield problem_finding(
                f"{text} This shows the settings of its pod:", f"kubectl get {pods} -o yaml"
            )
        elif device:
            yield problem_finding(f"{text} Run this on the node:", f"sudo modprobe {device[1]}")
        else:  # most often another program has grabbed the input device
            yield problem_finding(
                f"{text} This shows who reads input:", "sudo fuser -v /dev/input/event*"
            )
    if not errors:
        yield ok("The relay answers, and reads all input devices of the paired controllers.")


def unprotected_pods(facts: Facts) -> Iterator[Finding]:
    """Yield a warning for each claim whose pods the relay would not wait for before it ends."""
    for claim in facts.files.unprotected:
        pods = facts.cluster.pods.get(claim) if facts.cluster else None
        named = f" ({', '.join(pods)})" if pods else ""
        yield Finding(
            "warning",
            f"The pods of the claim {claim}{named} got their controllers from a release before"
            " 0.8.0. If the relay leaves the node, they can read the node's next keyboard. Replace"
            f" them after the update. {HOW_TO_RESTART}",
        )


def operator(facts: Facts) -> Iterator[Finding]:
    """Check that the operator is ready, and that it can write to the folders that it needs."""
    for folder in facts.files.read_only:
        text = f"The operator cannot write to {folder}, so pods with a claim do not start."
        yield problem_finding(f"{text} {INSTALL_AGAIN}", INSTALL)
    if facts.files.readiness is None:
        yield not_visible("Whether the operator is ready.", FROM_OUTSIDE)
    elif facts.files.readiness:
        selector = "--selector=app.kubernetes.io/name=bluetooth-operator"
        command = f"kubectl logs --namespace={facts.namespace} {selector} --prefix"
        yield problem_finding(facts.files.readiness, command)
    else:
        yield ok("The operator is ready.")


def udev(facts: Facts) -> Iterator[Finding]:
    """Check that the udev rule exists that hides controllers from the node's own programs."""
    if facts.files.udev_rule is None:
        yield not_visible("The udev rule of the relay.")
    elif facts.files.udev_rule:
        yield ok("A udev rule hides the controllers from the node's own programs.")
    else:
        text = (
            "The udev rule of the relay is missing, so the node's own programs use the controllers"
            " too: the power button of a remote turns the node off. Restart the relay; pods keep"
            " their controllers:"
        )
        command = f"kubectl rollout restart daemonset/uinputrelay --namespace={facts.namespace}"
        yield problem_finding(text, command)


CHECKS = (
    *(
        modules,
        radios,
        autosuspend,
        rfkill,
        bluetoothd,
        host_bus,
        settings,
        image,
        build_warning,
        untested_bluez,
        switch_controllers,
        other_daemons,
        apparmor,
    ),
    *(cluster, crds, cdi, relay, unprotected_pods, operator, udev),
)


def findings(facts: Facts) -> Iterator[Finding]:
    """Run all checks of `doctor` on the data collected about a node, and yield their results."""
    for check in CHECKS:
        yield from check(facts)
