"""What `./install` does when pods do not start. tests/contract has a failure under a real kubelet."""

import json
import re

import pytest

from harness.scenario.installer import NAME

pytestmark = [pytest.mark.api, pytest.mark.timeout(300)]

KUBECTL = "kubectl --namespace=bluetooth-system"
CRASH = {"restartCount": 2, "state": {"terminated": {"reason": "Error", "exitCode": 1}}}
NO_IMAGE = {"state": {"waiting": {"reason": "ErrImagePull", "message": "denied\n\x1b[2J"}}}


def during_the_rollout(node, script):
    """The first wait for a rollout runs the script and times out, and later ones succeed."""
    node.program(
        "rollout", f'cd "$NODE"; [ ! -e waited ] || exit 0; touch waited\n{script}\nexit 1'
    )


def report(node, status, on=NAME):
    """Create a pod with this status. No DaemonSet has its name, so none adopts it."""
    container = {"name": "main", "image": "none"}
    pod = {
        "apiVersion": "v1",
        "kind": "Pod",
        "metadata": {"name": "it", "labels": {"app.kubernetes.io/name": "bluetooth-web"}},
        "spec": {"nodeName": on, "serviceAccountName": "uinputrelay", "containers": [container]},
        "status": {"containerStatuses": [container | status]},
    }
    node.write("pod.json", json.dumps(pod))
    patch = "patch pod it --subresource=status --patch-file=pod.json"
    during_the_rollout(node, f"{KUBECTL} create -f pod.json; {KUBECTL} {patch}")


def warn(node, reason, message):
    about = {"kind": "DaemonSet", "name": "uinputrelay", "namespace": "bluetooth-system"}
    event = {"apiVersion": "v1", "kind": "Event", "metadata": {"generateName": "event"}}
    details = {"type": "Warning", "reason": reason, "message": message, "involvedObject": about}
    node.write("event.json", json.dumps(event | details))
    during_the_rollout(node, f"{KUBECTL} create -f event.json")


CAUSES = {
    f"main of it on {NAME} has failed: Error": lambda node: report(node, CRASH),
    r'ErrImagePull "denied\n\x1b[2J"': lambda node: report(node, NO_IMAGE),
    "violates PodSecurity": lambda node: warn(node, "FailedCreate", "violates PodSecurity"),
    # The manifests pass the dry run, and the build then spoils one of them.
    "no matches for kind": lambda node: node.write(
        "bin/docker",
        (node.folder / "bin/docker").read_text()
        + r"printf 'apiVersion: v1\nkind: A\nmetadata: {name: a}'"
        ' >"$NODE/clone/deploy/samples/bluetooth-input/a.yaml"',
    ),
}


@pytest.mark.parametrize("words", CAUSES)
def test_a_first_install_that_fails_says_why_and_gives_the_radio_back(node, words):
    CAUSES[words](node)
    error = node.fail("./install")
    assert words in error
    assert "./install undo" not in error
    assert (node.bluetooth(), node.running()) == ({"active", "blocked"}, set())


LAST_WORDS = {"lastState": {"terminated": {"exitCode": 1, "message": "No route to the server."}}}


@pytest.mark.parametrize(
    ("status", "reason"),
    [(CRASH, "log is not available"), (CRASH | LAST_WORDS, "No route to the server")],
    ids=["without a message", "with a message"],
)
def test_if_only_the_page_fails_the_advice_is_to_switch_it_off_and_not_to_undo(
    node, status, reason
):
    report(node, status)
    pod = json.loads((node.folder / "pod.json").read_text())
    pod["spec"]["serviceAccountName"] = "bluetooth-web"
    pod["spec"]["containers"][0]["securityContext"] = {  # the page's namespace demands this
        "runAsNonRoot": True,
        "allowPrivilegeEscalation": False,
        "capabilities": {"drop": ["ALL"]},
        "seccompProfile": {"type": "RuntimeDefault"},
    }
    node.write("pod.json", json.dumps(pod))
    kubectl = "kubectl --namespace=bluetooth-web"
    script = f"{kubectl} create -f pod.json; {kubectl} patch pod it --subresource=status --patch-file=pod.json"
    node.program("rollout", f'cd "$NODE"; case "$*" in *bluetooth-web*) {script}; exit 1 ;; esac')
    error = node.fail("./install --with web")
    assert re.search(rf"(?s){reason}.*operator works.*--without web", error)
    assert "./install undo" not in error
    assert node.bluetooth() == {"masked"}


def test_a_failed_update_keeps_the_radio_and_does_not_fail_the_next_one(node):
    node.succeed("./install")
    report(node, CRASH)
    working = node.running()
    assert re.search("does not start.*./install undo", node.fail("./install --tag broken"))
    assert (node.bluetooth(), len(node.running())) == ({"masked"}, 3)
    (node.folder / "waited").unlink()
    during_the_rollout(node, "")
    node.succeed("./install --tag next")
    assert working < node.pinned()


RUNNING = {"state": {"running": {}}}
EARLIER_STATES = {
    "in its third start": (RUNNING | {"restartCount": 2}, True),
    "after its second start": (CRASH | {"restartCount": 1}, True),
    "without its image": (NO_IMAGE, True),
    "in its first start": (RUNNING, False),
    "recovered": (RUNNING | {"restartCount": 2, "ready": True}, False),
}


@pytest.mark.parametrize(("status", "is_replaced"), EARLIER_STATES.values(), ids=EARLIER_STATES)
def test_a_pod_that_was_failing_before_the_run_is_replaced(node, status, is_replaced):
    """A start that has begun before the cause was removed still fails, and must not count."""
    node.succeed("./install")
    report(node, status)
    node.run("rollout")  # creates the pod
    node.succeed("./install")
    deleted = node.succeed(f"{KUBECTL} get pod it -o jsonpath={{.metadata.deletionTimestamp}}")
    assert bool(deleted) is is_replaced


def test_a_first_install_that_was_interrupted_is_still_the_first(node):
    node.program("rollout", "kill $PPID")
    assert "Interrupted" in node.run("./install").stdout
    assert node.bluetooth() == {"masked"}
    report(node, CRASH)
    node.fail("./install")
    assert node.bluetooth() == {"active", "blocked"}


def test_a_failure_on_another_node_does_not_undo_this_one(node):
    node.register("kitchen")
    report(node, CRASH, on="kitchen")
    assert "on kitchen has failed" in node.fail("./install")
    assert node.bluetooth() == {"masked"}


def test_one_crash_is_waited_for(node):
    report(node, CRASH | {"restartCount": 0})
    assert "Installed" in node.succeed("./install")


def test_a_warning_is_printed_while_the_script_waits(node):
    warn(node, "Unhealthy", "The kubelet has not registered the driver yet.")
    assert "has not registered the driver" in node.succeed("./install 2>&1")


@pytest.mark.parametrize(
    ("answer", "printed"),
    [
        ("container is in CONTAINER_EXITED state", False),
        ("failed to create exec e79e7ceb: task 76c2a7ed not found", False),
        ("OCI runtime exec failed: exec failed: cannot exec in a stopped container", False),
        ("OCI runtime exec failed: exec failed: executable file not found in PATH", True),
    ],
)
def test_a_probe_that_cannot_run_is_news_unless_its_container_has_ended(node, answer, printed):
    error = f"rpc error: code = Unknown desc = failed to exec in container: {answer}"
    warn(node, "Unhealthy", f"Readiness probe errored and resulted in unknown state: {error}")
    assert (answer in node.succeed("./install 2>&1")) is printed
