"""A household's evening: a game from `helm create` gets its pads, and nobody writes YAML."""

import asyncio
import json
import os
import re
import subprocess
from contextlib import asynccontextmanager
from functools import partial
from pathlib import Path

import pytest
import pytest_asyncio
from bluetooth_operator.kinds.resources import PAIRINGREQUESTS, PERIPHERALS
from draplugin.kube import PODS, RESOURCECLAIMS, Reflector, Resource

from harness.bluetooth.controllers import DualSense
from harness.scenario.clone import SHARED
from harness.scenario.plugin import succeed
from harness.scenario.programs import wait_until_shown
from harness.scenario.scenario import DUALSENSE
from harness.scenario.waiting import until

pytestmark = [
    pytest.mark.cluster,
    pytest.mark.asyncio(loop_scope="module"),
    pytest.mark.timeout(1800),
]
DEPLOYMENTS = Resource("apps", "v1", "deployments", "Deployment")
TEMPLATES = Resource("resource.k8s.io", "v1", "resourceclaimtemplates", "ResourceClaimTemplate")
COMPONENT = Path(__file__).parents[3] / "deploy/components/claim-by-annotation"
SECONDS = 240.0


@pytest_asyncio.fixture(scope="module", loop_scope="module")
async def pads(stage):
    """Four DualSense in the order of their addresses. None is paired."""
    found = [await stage.controller(f"pad-{n}", DualSense, DUALSENSE) for n in range(4)]
    return sorted(found, key=lambda pad: pad.address)


@pytest.fixture
def helm_in_guest():
    """The host shares Helm with the guest if a test has this fixture."""


async def pair(pad):
    await pad.pair(pad.name)
    await pad.api.delete(PAIRINGREQUESTS, pad.name, pad.namespace)
    await pad.wait_until_stored()
    await pad.wait_until_published()


class Game:
    """The only Deployment of the namespace."""

    def __init__(self, stage, client, room, node, plugin):
        self.logs, self.client, self.room, self.node = stage.logs, client, room, node
        self._plugin, self.pod = plugin, {"metadata": {"uid": ""}}

    async def plugin(self, *arguments):
        with self._plugin.start(*arguments, f"--namespace={self.room}") as terminal:
            await succeed(terminal)
        print(terminal.plain)
        return " ".join(terminal.plain.split())

    async def kubectl(self, *arguments):
        return await asyncio.to_thread(self.node.kubectl, "-n", self.room, *arguments)

    async def helm(self, *arguments):
        environment = {**os.environ, "HOME": "/tmp", "KUBECONFIG": str(self.node.kubeconfig)}
        command = [SHARED / "helm/helm", "-n", self.room, *arguments]
        await asyncio.to_thread(subprocess.run, command, env=environment, check=True)

    def output(self):
        logs = Path("/var/log/pods").glob(f"*_{self.pod['metadata']['uid']}/*/*.log")
        return "".join(path.read_text() for path in logs)

    async def prints(self, pattern):
        async def look():
            return self.output()

        await until(pattern, look, partial(re.search, pattern), logs=self.logs, seconds=SECONDS)

    async def has_one_pod(self, phase):
        """Wait until another pod than the last is the only one."""

        def is_it(pods):
            states = [(it["status"]["phase"], "nodeName" in it["spec"]) for it in pods]
            is_new = pods and pods[0]["metadata"]["uid"] != self.pod["metadata"]["uid"]
            return is_new and states == [(phase, phase == "Running")]

        look = partial(self.client.list, PODS, self.room)
        (pod,) = await until(f"one pod, {phase}", look, is_it, logs=self.logs, seconds=SECONDS)
        if phase == "Running":
            self.pod = pod

    async def restarts_with(self, *players):
        """A new pod finds these pads, and each that is on presses a button as its player."""
        await self.has_one_pod("Running")
        await self.prints(f"found {len(players)} gamepads")
        for number, pad in enumerate(players, 1):
            if pad.controller.usable:
                await self.presses(pad, number)

    async def presses(self, pad, number):
        times = self.output().count(f"player{number} BTN_SOUTH 1") + 1
        await pad.controller.press("BTN_SOUTH")
        await self.prints(f"(?s)(player{number} BTN_SOUTH 1.*){{{times}}}")
        await pad.controller.release("BTN_SOUTH")
        await self.prints(f"(?s)(player{number} BTN_SOUTH 0.*){{{times}}}")

    @asynccontextmanager
    async def counting_pods(self):
        seen = set()
        async with Reflector(self.client, PODS, self.room) as pods:
            pods.subscribe(lambda change: seen.add(change.key))
            await pods.wait_synced()
            yield seen


@pytest.mark.newer_kubernetes("device taints")
async def test_the_evening(game, pads, helm_in_guest, programs_image, tmp_path):
    drawer, hand, friend, new = pads
    await game.kubectl("apply", "-k", str(COMPONENT))  # as ./install does
    await pair(drawer)
    await drawer.sleep()
    await pair(hand)
    chart, (repository, tag) = tmp_path / "game", programs_image.split(":")
    await game.helm("create", chart)
    values = (
        f"--set=image.repository={repository},image.tag={tag},image.pullPolicy=Never",
        "--set=livenessProbe=null,readinessProbe=null,podSecurityContext.runAsUser=65534",
    )
    await game.helm("install", "game", chart, *values)
    await game.restarts_with()

    said = await game.plugin("use", "deployment/game", "--players=4", "--timeout=170")
    assert re.search(f"annotation.*It has .*{hand.address}.*{drawer.address}.*which is off", said)
    await game.restarts_with(hand, drawer)
    await wait_until_shown(hand, leds=(3,))
    await drawer.wake()
    await game.presses(drawer, 2)
    await drawer.sleep()
    assert f"{game.room}/game " in await game.plugin("list") + " "

    async def health():
        (pod,) = await game.client.list(PODS, game.room)
        (claim,) = pod["status"]["containerStatuses"][0].get("allocatedResourcesStatus", [{}])
        return sorted(
            (it["health"], it.get("message", "")[:22]) for it in claim.get("resources", ())
        )

    expected = [("Healthy", "The device has disconn"), ("Healthy", "The device is connecte")]
    await until("the health of both pads", health, expected.__eq__, logs=game.logs)

    await pair(friend)
    await game.kubectl("rollout", "restart", "deployment/game")
    await game.restarts_with(hand, friend, drawer)

    async with game.counting_pods() as seen:
        await game.plugin("unpair", friend.address, "--force")
        await game.restarts_with(hand, drawer)
    assert len(seen) == 2

    await game.helm("upgrade", "game", chart, *values, "--set=podAnnotations.version=two")
    await game.restarts_with(hand, drawer)

    await game.plugin("unpair", hand.address, "--force")
    await game.restarts_with(drawer)
    await pair(new)
    await game.kubectl("rollout", "restart", "deployment/game")
    await game.restarts_with(new, drawer)
    await game.helm("uninstall", "game")


async def deploy(game, pad, **changes):
    spec = {**pad.pod_manifest()["spec"], **changes}
    labels = {"app": "game"}
    template = {"metadata": {"labels": labels}, "spec": spec}
    body = {"selector": {"matchLabels": labels}, "template": template}
    metadata = {"name": "game", "namespace": game.room}
    # With another manager, `use` would warn that this tool can undo its change.
    await game.client.apply(DEPLOYMENTS, {"metadata": metadata, "spec": body}, manager="kubectl")


@pytest.mark.newer_kubernetes("device taints")
async def test_a_toleration_that_runs_out_makes_one_pod_which_waits(game, stage, pads):
    pad = await stage.connected(pads[0])
    claim = pad.claim_manifest()
    claim["spec"]["devices"]["requests"][0]["exactly"]["tolerations"][0]["tolerationSeconds"] = 5
    await game.client.apply(
        TEMPLATES, {"metadata": claim["metadata"], "spec": {"spec": claim["spec"]}}
    )
    async with game.counting_pods() as seen:
        await deploy(
            game, pad, resourceClaims=[{"name": "controller", "resourceClaimTemplateName": "pad"}]
        )
        await game.has_one_pod("Running")
        await pad.sleep()
        await game.has_one_pod("Pending")
        await pad.wake()
        await game.has_one_pod("Running")
    assert len(seen) == 2


@pytest.mark.newer_kubernetes("device taints")
async def test_unpairing_the_pad_of_a_standing_claim_makes_one_pod_which_waits(game, stage, pads):
    pad = await stage.connected(pads[0])
    await game.client.create(RESOURCECLAIMS, pad.claim_manifest())
    async with game.counting_pods() as seen:
        await deploy(game, pad)
        await game.has_one_pod("Running")
        await game.client.delete(PERIPHERALS, pad.name)
        await pad.wait_until_gone("the Peripheral is gone", PERIPHERALS, pad.name)
        await game.has_one_pod("Pending")
        await pair(pad)
        await game.has_one_pod("Running")
    assert len(seen) == 2


async def test_a_game_in_a_user_namespace_gets_its_pad_and_block_takes_it(
    game, stage, pads, programs_image
):
    pad = await stage.connected(pads[0])
    container = {"name": "game", "image": programs_image, "imagePullPolicy": "Never"}
    container["command"] = ["python3", "/start/sdl.py", "2"]
    await deploy(game, pad, hostUsers=False, containers=[container], resourceClaims=[])
    await game.restarts_with()
    await game.plugin("use", "deployment/game", pad.address, "--timeout=170")
    await game.restarts_with(pad)
    listed = await game.kubectl(
        "get", "resourceclaims", "-o=jsonpath={.items[0].spec.devices.config}"
    )
    assert json.loads(listed)[0]["opaque"]["parameters"]["hostUsers"] is False
    assert "keeps running" in await game.plugin("block", pad.address)
    assert not pad.controller.usable
    await game.plugin("unblock", pad.address)
    await pad.wake()
