"""Bring the node into the state from which a test starts, whichever tests have run before it.

Pairing a controller and starting a pod take most of the time, so the pairing and the pod are kept
for a next test that needs them too. Each method compares the cluster with the desired state, and
does only what is missing.
"""

from __future__ import annotations

from collections.abc import Awaitable, Callable
from contextlib import AsyncExitStack
from pathlib import Path

from bluetooth_operator.kinds.resources import PAIRINGREQUESTS, PERIPHERALS
from draplugin.kube import PODS, RESOURCECLAIMS, Api, Object, Resource

from harness.bluetooth.controllers import Controller
from harness.scenario.installation import Installation, is_ready
from harness.scenario.scenario import ControllerModel, Scenario
from harness.scenario.system import CDI
from harness.scenario.waiting import until, until_objects

Pair = Callable[[Scenario], Awaitable[object]]


async def pair_with_a_request(scenario: Scenario) -> None:
    """Pair a controller through a PairingRequest, without the plugin, and delete the request."""
    await scenario.pair("stage")
    await scenario.api.delete(PAIRINGREQUESTS, "stage", scenario.namespace)


class Stage:
    """The state that tests share: the controllers of one radio, and the pods of one namespace."""

    def __init__(self, api: Api, product: Installation, namespace: str, adapter: str) -> None:
        self._api = api
        self._product = product
        self._namespace = namespace
        self._adapter = adapter
        self.logs = product.logs
        self._scenarios: dict[str, Scenario] = {}
        self._controllers = AsyncExitStack()
        # The manifests of the claim and the pod that `playing` has started, and the UID of the pod.
        self._player: tuple[Object, Object, str] | None = None

    async def controller(
        self, name: str, new: Callable[[Path], Controller], model: ControllerModel
    ) -> Scenario:
        """Return the scenario of the controller with this name. The first call starts it."""
        if name not in self._scenarios:
            controller = await self._controllers.enter_async_context(new(self._product.logs))
            self._scenarios[name] = self.scenario(controller, model)
        return self._scenarios[name]

    def scenario(self, controller: Controller, model: ControllerModel) -> Scenario:
        """Return a scenario for a controller that the caller starts and ends."""
        return Scenario(self._api, self._product, controller, model, self._namespace, self._adapter)

    async def paired(self, scenario: Scenario, pair: Pair = pair_with_a_request) -> Scenario:
        """Pair the controller unless it is paired."""
        if not await self._is_paired(scenario):
            await self._switch_off_all_but(scenario)
            await pair(scenario)
            await scenario.wait_until_stored()
            await scenario.wait_until_published()
        return scenario

    async def connected(self, scenario: Scenario, pair: Pair = pair_with_a_request) -> Scenario:
        """Make sure that the controller is paired and connected.

        The other controllers are switched off before it pairs or connects.
        """
        await self.paired(scenario, pair)
        if not scenario.controller.usable:
            await self._switch_off_all_but(scenario)
            await scenario.wake()
        return scenario

    async def playing(self, scenario: Scenario, claim: Object, pod: Object) -> Scenario:
        """Make sure that this pod with this claim is the only running pod of the namespace.

        Return when the pod has opened its device files. The pod of an earlier call is reused if its
        manifests are equal.
        """
        running = [
            (claim, pod, item["metadata"]["uid"])
            for item in await self._api.list(PODS, self._namespace)
            if is_ready(item) and "deletionTimestamp" not in item["metadata"]
        ]
        if running != [self._player]:
            await self.without_pods()
            await self._api.create(RESOURCECLAIMS, claim)
            await self._api.create(PODS, pod)
            started = await scenario.wait_until_running(pod["metadata"]["name"])
            self._player = claim, pod, started["metadata"]["uid"]
        return scenario

    async def without_pods(self) -> None:
        """Delete the users' pods, claims and PairingRequests."""
        for resource in (PODS, RESOURCECLAIMS, PAIRINGREQUESTS):
            await self._delete_all(resource, self._namespace)

        async def cdi_files() -> list[Path]:
            return list(CDI.glob("bluetooth.liken.sh-*"))

        await until("no CDI file", cdi_files, lambda files: not files, logs=self._product.logs)

    async def empty(self) -> None:
        """Delete the pods, unpair all controllers, and switch them off."""
        await self.without_pods()
        await self._delete_all(PERIPHERALS, None)
        await self._switch_off_all_but(None)

    async def close(self) -> None:
        """Delete the pods, claims and pairings from the cluster, and end the controllers."""
        async with self._controllers:
            await self.empty()

    async def _is_paired(self, scenario: Scenario) -> bool:
        selector = f"metadata.name={scenario.name}"
        return bool(await self._api.list(PERIPHERALS, field_selector=selector))

    async def _switch_off_all_but(self, scenario: Scenario | None) -> None:
        for other in self._scenarios.values():
            if other is not scenario:
                await (other if await self._is_paired(other) else other.controller).sleep()

    async def _delete_all(self, resource: Resource, namespace: str | None) -> None:
        if found := await self._api.list(resource, namespace):
            for item in found:
                await self._api.delete(resource, item["metadata"]["name"], namespace)
            await until_objects(
                f"no {resource.kind} is left",
                self._api,
                resource,
                lambda left: not left,
                namespace=namespace,
                logs=self._product.logs,
            )
