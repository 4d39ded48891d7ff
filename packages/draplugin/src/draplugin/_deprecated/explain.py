"""The results of `draplugin.explain` in the form of beb849b."""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import asdict, dataclass, field
from typing import Any

from draplugin.api import DeviceClass, ResourceClaim
from draplugin.api.claim import DeviceAllocationConfiguration, RequestSpec
from draplugin.api.slice import Device
from draplugin.explain import allocator, report
from draplugin.explain import pod as pods
from draplugin.explain.cluster import ClusterState, Node, Pod
from draplugin.explain.eviction import Eviction
from draplugin.explain.matching import DeviceId, evaluate, selector_input
from draplugin.explain.rows import Row


@dataclass(frozen=True, slots=True)
class Given:
    request: str
    device_id: DeviceId


@dataclass(frozen=True, slots=True)
class Outcome:
    node: Node
    given: tuple[Given, ...] | None = None
    error: str = ""
    dead_end: str = ""


@dataclass(frozen=True, slots=True)
class Block:
    source: str
    driver: str
    requests: tuple[str, ...]
    parameters: str


@dataclass(frozen=True, slots=True)
class Explanation:
    claim: str
    verdict: str
    summary: str
    change: str
    node: str = ""
    rows: tuple[Row, ...] = ()
    blocks: tuple[Block, ...] = ()
    notes: tuple[str, ...] = ()
    evictions: tuple[Eviction, ...] = ()
    asked: tuple[report.RequestSummary, ...] = ()
    outcomes: Mapping[str, Outcome] = field(default_factory=dict, hash=False, repr=False)

    def as_json(self) -> dict[str, Any]:
        return {name: value for name, value in asdict(self).items() if name != "outcomes"}


@dataclass(frozen=True, slots=True)
class Selected:
    match: bool
    owner: str = ""
    selector: int = 0
    expression: str = ""
    error: str = ""

    @property
    def reason(self) -> str:
        result = f": {self.error}" if self.error else " is false"
        return "" if self.match else f"{self.owner} selector {self.selector}{result}"


class Matcher:
    """As an argument it is ignored, because a ClusterState keeps the results of its selectors."""

    def __init__(self, _known: object = None, _devices: object = None) -> None:
        pass

    def ask(
        self,
        device_id: DeviceId,
        device: Device,
        device_class: DeviceClass | None,
        way: RequestSpec,
    ) -> Selected:
        owners = {f"class {c.metadata.name}": c.spec.selectors for c in [device_class] if c}
        for owner, selectors in (owners | {"request": way.selectors}).items():
            for index, selector in enumerate(selectors):
                result = evaluate(selector.expression, selector_input(device_id.driver, device))
                if result is not True:
                    return Selected(False, owner, index, selector.expression, result or "")
        return Selected(True)


def allocate(world: ClusterState, claim: ResourceClaim, node: Node, matcher: object) -> Outcome:
    new = allocator.allocate(world, claim, node)
    given = tuple(Given(device.request, DeviceId.of(device)) for device in new.devices or ())
    return Outcome(node, None if new.devices is None else given, new.error, new.failed_request)


def explain(
    world: ClusterState, claim: ResourceClaim, pod: Pod | None = None, matcher: object = None
) -> Explanation:
    return _converted(report.explain(world, claim, pod), _outcomes(world, claim, pod))


def explain_pod(
    world: ClusterState, pod: Pod, claims: Sequence[ResourceClaim], matcher: object = None
) -> list[Explanation]:
    results = zip(pods.explain_pod(world, pod, claims), claims, strict=True)
    return [_converted(new, _outcomes(world, claim, pod)) for new, claim in results]


def json_keys(new: report.Explanation) -> dict[str, Any]:
    """Return the keys of `draplugin explain --json` that have other names now."""
    old = _converted(new, {}).as_json()
    return {name: old[name] for name in ("asked", "blocks")}


def _outcomes(world: ClusterState, claim: ResourceClaim, pod: Pod | None) -> dict[str, Outcome]:
    if claim.status.allocation is not None or not report.class_names(claim) <= set(world.classes):
        return {}
    return {n.name: allocate(world, claim, n, None) for n in report.candidate_nodes(world, pod)}


def _converted(new: report.Explanation, outcomes: Mapping[str, Outcome]) -> Explanation:
    return Explanation(
        *(new.claim, new.verdict, new.summary, new.change, new.node, new.rows),
        *(_blocks(new.configuration), new.notes, new.evictions, new.requests, outcomes),
    )


def _blocks(configuration: Iterable[DeviceAllocationConfiguration]) -> tuple[Block, ...]:
    return tuple(
        Block(block.source, block.opaque.driver, block.requests, block.opaque.parameters.text)
        for block in configuration
        if block.opaque and block.opaque.parameters
    )
