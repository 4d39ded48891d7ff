"""`kubectl apply` and `draplugin lint` both warn about a claim that can never match."""

import json
import subprocess

import pytest
from draplugin.explain._lint import lint

pytestmark = [pytest.mark.api, pytest.mark.timeout(300)]
DRIVER = "bluetooth.liken.sh"
HAS = f'device.attributes["{DRIVER}"]'


def devices(expression="true", key=f"{DRIVER}/disconnected", driver=DRIVER):
    exactly = {
        "deviceClassName": "c",
        "selectors": [{"cel": {"expression": expression}}],
        "tolerations": [{"key": key, "operator": "Exists", "effect": "NoExecute"}],
    }
    config = [{"opaque": {"driver": driver, "parameters": {}}}]
    return {"devices": {"requests": [{"name": "r", "exactly": exactly}], "config": config}}


def last_choice(spec):
    """The same, but the request is the second alternative of a second request."""
    plain, [request] = {"deviceClassName": "c"}, spec["devices"]["requests"]
    choices = [{"name": "a", **plain}, {"name": "b", **request["exactly"]}]
    requests = [{"name": "q", "exactly": plain}, {"name": "r", "firstAvailable": choices}]
    return {"devices": {"requests": requests}}


@pytest.mark.parametrize("kind", ["ResourceClaim", "ResourceClaimTemplate"])
@pytest.mark.parametrize(
    ("spec", "advice"),
    [
        (devices(f'{HAS}.address == "A0:AB:51:33:B7:12" && {HAS}.connected'), None),
        (devices(f'{HAS}.minorClass == "gamepad"', "gpu.example.com/hot", "gpu.example.com"), None),
        (devices(f'{HAS}.address.lowerAscii() == "a0:ab:51:33:b7:12"'), None),
        (devices(f'{HAS}.address == "a0:ab:51:33:b7:12"'), "A0:AB:51:33:B7:12"),
        (devices(f"{HAS}.address in ['A0-AB-51-33-B7-12']"), "A0:AB:51:33:B7:12"),
        (devices(f'{HAS}.minorClass == "Gamepad"'), '"gamepad"'),
        (devices(f'{HAS}.connected == "true"'), "true"),
        (devices('device.driver == "bluetooth.linken.sh"'), DRIVER),
        (devices(driver="bluetooth.liken.io"), DRIVER),
        (devices(key=f"{DRIVER}/disconected"), "disconnected"),
        (last_choice(devices(f"{HAS}.connected")), None),
        (last_choice(devices(f'{HAS}.address ==\n"a0:ab:51:33:b7:12"')), "A0:AB:51:33:B7:12"),
        (last_choice(devices('device.driver == "bluetooth.linken.sh"')), DRIVER),
        (last_choice(devices(key=f"{DRIVER}/disconected")), "disconnected"),
    ],
)
def test_a_misspelling_gets_a_warning_with_the_right_spelling(client, deployed, kind, spec, advice):
    obj = {"apiVersion": "resource.k8s.io/v1", "kind": kind, "metadata": {"name": "x"}}
    obj["spec"] = spec if kind == "ResourceClaim" else {"spec": spec}
    command = [deployed.binaries / "kubectl", f"--kubeconfig={deployed.kubeconfig}", "create"]
    warned = subprocess.run(
        [*command, "--dry-run=server", "--validate=false", "-f", "-"],
        input=json.dumps(obj),
        capture_output=True,
        text=True,
        check=True,
    ).stderr
    linted = "".join(it.message for it in lint(obj).warnings if it.reason != "UnguardedRead")
    if advice is None:
        assert (warned, linted) == ("", "")
    else:
        assert advice in warned.partition("binding")[2].partition(":")[2]
        assert advice in linted
