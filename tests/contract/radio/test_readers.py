"""No key press reaches a pod while the node has the keyboard, or another namespace has reserved it."""

import pytest
from bluetooth_operator.kinds.resources import PERIPHERALS
from draplugin.kube import DEVICECLASSES, EVENTS, PODS, RESOURCECLAIMS, RESOURCECLAIMTEMPLATES

from harness.bluetooth.sweep import Recording
from harness.cluster.plugin import new_namespace
from harness.scenario.installation import OPERATOR, RELAY
from harness.scenario.models import on_stage, tap_on_node, wait_until_shared
from harness.scenario.scenario import DOMAIN, POD_SECONDS, Scenario, condition
from harness.scenario.steps import reader, start_reader, taints, through_class, with_admin_access
from harness.scenario.waiting import until
from tools.manifests import DEPLOY

pytestmark = [
    pytest.mark.cluster,
    pytest.mark.asyncio(loop_scope="module"),
    pytest.mark.timeout(1200),
]

POLICY = str(DEPLOY / "reservations/policy.yaml")


async def set_spec(keyboard, **spec):
    await keyboard.api.patch(PERIPHERALS, keyboard.name, {"spec": spec})


async def wait_for_event(keyboard, pod, reason, text):
    async def notes():
        return [
            event["note"]
            for event in await keyboard.api.list(EVENTS, keyboard.namespace)
            if event["regarding"].get("uid") == pod["metadata"]["uid"] and event["reason"] == reason
        ]

    def has_text(found):
        return any(text in note for note in found)

    await until(f"{reason}: {text}", notes, has_text, logs=keyboard.logs, seconds=POD_SECONDS)


async def create_pod(keyboard, name, *, admin_access=False):
    claim = keyboard.claim_manifest(name=name)
    await keyboard.api.create(RESOURCECLAIMS, with_admin_access(claim) if admin_access else claim)
    return await keyboard.api.create(PODS, reader(keyboard, name, name))


async def create_pod_from_template(keyboard, name):
    claim = keyboard.claim_manifest(name=name)
    template = claim | {"kind": RESOURCECLAIMTEMPLATES.kind, "spec": {"spec": claim["spec"]}}
    await keyboard.api.create(RESOURCECLAIMTEMPLATES, template)
    pod = reader(keyboard, name)
    pod["spec"]["resourceClaims"] = [{"name": "controller", "resourceClaimTemplateName": name}]
    await keyboard.api.create(PODS, pod)


async def wait_until_unschedulable(keyboard, name):
    def is_unschedulable(pod):
        return "cannot allocate" in condition(pod, "PodScheduled").get("message", "")

    await keyboard.wait_for("no allocation", PODS, name, is_unschedulable, keyboard.namespace)


async def end_pod(keyboard, name):
    for resource in (PODS, RESOURCECLAIMS):
        await keyboard.api.delete(resource, name, keyboard.namespace)
        await keyboard.wait_until_gone(f"{name} is gone", resource, name, keyboard.namespace)


async def test_a_keyboard_types_either_on_the_node_or_in_a_pod(stage, product, has_taints):
    async with on_stage(stage, "keyboard") as keyboard:
        await keyboard.pair()
        await keyboard.wait_until_stored()
        await start_reader(keyboard, keyboard.claim_manifest())
        await keyboard.press()
        pod = await keyboard.api.get(PODS, "player", keyboard.namespace)

        await set_spec(keyboard, sharedWithNode=True)
        await wait_for_event(keyboard, pod, "InputWithheld", '{"sharedWithNode": false}')
        await wait_until_shared(keyboard)
        with Recording(keyboard.input_nodes()) as node:
            await tap_on_node(keyboard, node)
            operator = await product.kill(OPERATOR, "operator")
            await tap_on_node(keyboard, node)
            await product.wait_until_restarted(OPERATOR, operator)
            await tap_on_node(keyboard, node)
            await product.kill_process(RELAY, "relay", "uinputrelay")
            await tap_on_node(keyboard, node)

        await set_spec(keyboard, sharedWithNode=False)
        await keyboard.press()
        assert keyboard.button_values() == [1, 0] * 2, "only the first and the last press"

        await keyboard.end_pod()
        await set_spec(keyboard, sharedWithNode=True)
        await keyboard.sleep()
        peripheral = await keyboard.api.get(PERIPHERALS, keyboard.name)
        assert peripheral["status"]["typesLetters"] is True
        device = await keyboard.wait_for_device(
            "the keyboard is unavailable", lambda found: "unavailable" in found["attributes"]
        )
        assert device["attributes"]["unavailable"] == {"string": "sharedWithNode"}
        assert ((f"{DOMAIN}/no-input-node", "NoSchedule") in taints(device)) == has_taints
        await create_pod(keyboard, "late")
        await wait_until_unschedulable(keyboard, "late")
        if not has_taints:
            await is_refused_through_a_wide_class(keyboard)


async def is_refused_through_a_wide_class(keyboard):
    """Without taints, a class that does not ask for input still gets the node's keyboard."""
    spec = {"selectors": [{"cel": {"expression": f'device.driver == "{DOMAIN}"'}}]}
    await keyboard.api.apply(DEVICECLASSES, {"metadata": {"name": "wide"}, "spec": spec})
    try:
        claim = through_class(keyboard.claim_manifest(name="wide"), "wide")
        await keyboard.api.create(RESOURCECLAIMS, claim)
        pod = await keyboard.api.create(PODS, reader(keyboard, "wide", "wide"))
        await wait_for_event(keyboard, pod, "FailedPrepareDynamicResources", "can type")
    finally:
        await keyboard.api.delete(DEVICECLASSES, "wide")


@pytest.fixture
def desk(node_in_guest):
    """The namespace for which the keyboard is reserved."""
    with new_namespace(node_in_guest.kubeconfig) as name:
        yield name


async def test_a_reserved_keyboard_reaches_only_its_namespace(stage, product, node_in_guest, desk):
    async with on_stage(stage, "keyboard") as other:
        owner = Scenario(other.api, product, other.controller, other.model, desk, other.adapter)
        await other.pair()
        await other.wait_until_stored()
        await start_reader(other, other.claim_manifest())
        await other.press()
        pod = await other.api.get(PODS, "player", other.namespace)

        await set_spec(other, reservedFor=desk)
        await wait_for_event(other, pod, "InputWithheld", f"reserved for the namespace {desk}")
        await other.wait_for(
            "withheld",
            PERIPHERALS,
            other.name,
            lambda found: condition(found, "Ready").get("reason") == "InputWithheld",
        )
        await other.controller.tap(other.model.button)
        # The link keeps the order, so the first press has passed when the keyboard sleeps.
        await other.sleep()
        await other.wake()
        await set_spec(other, reservedFor=None)
        await other.press()
        assert other.button_values() == [1, 0] * 2, "only the first and the last press"
        await other.end_pod()

        # From here on, the keyboard is reserved only because a claim has asked for that.
        asking = owner.claim_manifest()
        (request,) = asking["spec"]["devices"]["requests"]
        asking["metadata"]["annotations"] = {f"{DOMAIN}/reserve": request["name"]}
        await start_reader(owner, asking)
        await owner.press()
        await owner.end_pod()
        await other.wait_for_device("reserved", lambda found: "reservedFor" in found["attributes"])
        for name, admin_access in (("plain", False), ("watcher", True)):
            refused = await create_pod(other, name, admin_access=admin_access)
            await wait_for_event(other, refused, "FailedPrepareDynamicResources", "is reserved")
            await end_pod(other, name)

        has_policies = "mutatingadmissionpolicies" in node_in_guest.kubectl("api-resources")
        try:
            if has_policies:
                await add_policy(other, node_in_guest)
                await create_pod_from_template(other, "waiting")
                await wait_until_unschedulable(other, "waiting")
            for _ in range(2):  # a restart, during which the other namespace's pod waits
                await start_reader(owner, asking)
                await owner.press()
                await owner.end_pod()
        finally:
            if has_policies:
                node_in_guest.kubectl("delete", "--ignore-not-found", "-f", POLICY)


async def add_policy(keyboard, node):
    node.kubectl("apply", "--server-side", "-f", POLICY)

    async def probe():
        # The policy changes only the claims that a pod owns.
        claim = keyboard.claim_manifest(name="probe")
        owner = {"apiVersion": "v1", "kind": "Pod", "name": "probe", "uid": "probe"}
        claim["metadata"]["ownerReferences"] = [owner]
        claim = await keyboard.api.create(RESOURCECLAIMS, claim)
        await keyboard.api.delete(RESOURCECLAIMS, "probe", keyboard.namespace)
        return str(claim["spec"])

    await until("the policy", probe, lambda spec: "reservedFor" in spec, logs=keyboard.logs)
