"""The checks of `doctor` for bluetoothd: its version, its image, its settings and its bus.

It also checks that no second bluetoothd runs on the node.
"""

from __future__ import annotations

from collections.abc import Iterator
from datetime import date

from ..world import World
from .facts import Facts
from .finding import (
    FROM_OUTSIDE,
    REBUILD,
    Finding,
    not_visible,
    ok,
    problem_finding,
)

# The first release with the signal Disconnected, which says why a controller is gone (commit
# 53db78000).
OLDEST_BLUEZ = (5, 83)
OLD_IMAGE = 90  # days


def bluetoothd(facts: Facts) -> Iterator[Finding]:
    """Check that the operator's bluetoothd runs, and that its version is new enough."""
    selector = f"--namespace={facts.namespace} --selector=app.kubernetes.io/name=bluetooth-operator"
    if facts.bluez is None:
        yield not_visible(
            "The operator's bluetoothd. Its bus is only in the operator's pod.", FROM_OUTSIDE
        )
        return
    if not facts.bluez.available:
        world = World(
            now=0, node=facts.node, namespace=facts.namespace, bluez=facts.bluez,
            bluetoothd_start_error=facts.files.refusal,
        )  # fmt: skip
        command = f"kubectl logs {selector} --container=bluetoothd --prefix"
        yield problem_finding(
            f"{world.bluetoothd_problem} No controller works until then.", command
        )
        return
    versions = {radio.bluez_version for radio in facts.bluez.adapters.values()} - {None}
    for version in versions:
        name = "bluetoothd {}.{:02}".format(*version or ())
        if version and version < OLDEST_BLUEZ:
            text = (
                f"{name} is too old: it does not say why a controller has disconnected. Update the"
                " image:"
            )
            yield problem_finding(text, REBUILD)
        else:
            yield ok(f"{name} runs.")
    if not versions:
        yield ok("bluetoothd runs.")


def host_bus(facts: Facts) -> Iterator[Finding]:
    """Report whether programs outside Kubernetes can reach bluetoothd on the node's system D-Bus.

    Nothing is reported unless the optional component host-bus, which connects bluetoothd to that
    bus, is installed.
    """
    if facts.files.host_bus:
        # This is not a problem, because most nodes of a cluster run no such program.
        text = (
            "The node's own programs have no Bluetooth, which matters only if one needs it."
            f" {facts.files.host_bus} Then run:"
        )
        restart = "kubectl rollout restart daemonset/bluetooth-operator"
        yield Finding("ok", text, f"{restart} --namespace={facts.namespace}")
    elif facts.files.host_bus is not None:
        yield ok("bluetoothd is on the node's system bus, where every local user can call it.")


def settings(facts: Facts) -> Iterator[Finding]:
    """Check the ConfigMap with bluetoothd's settings, and report each line that is ignored."""
    if facts.files.settings is None:
        yield not_visible("The settings of bluetoothd.", FROM_OUTSIDE)
    elif not facts.files.settings:
        yield ok("bluetoothd has all its settings.")
    for fault in facts.files.settings or ():
        text = f"{fault} Correct the ConfigMap bluetoothd, and then restart the operator:"
        restart = "kubectl rollout restart daemonset/bluetooth-operator"
        yield problem_finding(text, f"{restart} --namespace={facts.namespace}")


def image(facts: Facts) -> Iterator[Finding]:
    """Report the version of BlueZ in bluetoothd's image, and advise a rebuild if the image is old.

    Updates of the node's own packages do not change the image.
    """
    package = facts.files.bluez_package
    day = facts.files.packages_date
    bluez = f"The image has BlueZ {package}."
    if source_day := facts.files.bluez_date:
        bluez += f" Its source is of {_with_age(source_day, facts.today)}."
    if not package:
        yield not_visible("The BlueZ in the image of bluetoothd, and its age.")
    elif day is None:
        yield ok(f"{bluez} The age of its packages is not known.")
    else:
        text = (
            f"{bluez} The image was built from Debian's packages of {_with_age(day, facts.today)}."
        )
        if (facts.today - day).days < OLD_IMAGE:
            yield ok(text)
        else:  # not a problem, because the exit status must not change with the date alone
            advice = (
                "Build it again for security updates; docs/how-to/upgrading.md has the steps for"
                " Helm:"
            )
            yield Finding("ok", f"{text} {advice}", REBUILD)


def _with_age(day: date, today: date) -> str:
    age = max(0, (today - day).days)
    days = "1 day" if age == 1 else f"{age} days"
    return f"{day}: {days} old"


def build_warning(facts: Facts) -> Iterator[Finding]:
    """Repeat what the build of bluetoothd's image has warned about, such as a missing patch."""
    if warning := facts.files.build_warning:
        # This is not a problem, because a change in Debian must not change the exit status.
        yield Finding("ok", f"{warning} To try again, update the clone, and run:", REBUILD)


def untested_bluez(facts: Facts) -> Iterator[Finding]:
    """Yield a hint if this release was not tested with the version of BlueZ in the image."""
    version = facts.files.bluez_package.rpartition("-")[0]
    tested = facts.files.tested_bluez
    if tested and version not in tested:
        # This is not a problem, because a security update must not change the exit status.
        text = (
            f"This release was tested with BlueZ {' and '.join(tested)}, but not with the BlueZ"
            f" {version} in the image. If controllers have stopped working, return to the earlier"
            ' images with "sudo ./install --tag TAG". This lists their tags, the newest first:'
        )
        yield Finding("ok", text, "cat /var/lib/bluetooth.liken.sh/tags")


def other_daemons(facts: Facts) -> Iterator[Finding]:
    """Check that no bluetoothd runs on the node outside a pod, because two cannot share a radio."""
    if facts.files.daemons is None:
        text = "Another bluetoothd. The container of bluetoothd looks for one before it starts."
        yield not_visible(text)
    effect = "Two daemons cannot share a radio, so the operator's bluetoothd does not start."
    for process, cgroup in facts.files.daemons or ():
        if "/system.slice/bluetooth.service" in cgroup:
            text = f"The node's own bluetoothd runs as process {process}. {effect}"
            yield problem_finding(
                f"{text} Run this on the node:", "sudo systemctl mask --now bluetooth"
            )
        else:
            text = f"A bluetoothd runs as process {process}. {effect} Stop what has started it:"
            yield problem_finding(text, f"systemctl status {process}")
    if facts.files.daemons == ():
        yield ok("The node's own bluetoothd does not run.")
