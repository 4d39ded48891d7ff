"""`kubectl bluetooth use`: give a Deployment or a StatefulSet controllers, or take them away."""

from __future__ import annotations

import json
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from functools import partial

from ..devices import claims, speakers
from ..devices.finding import address_in, find
from ..kubectl import Kubectl, KubectlError, Object
from ..problem import OK, UNFINISHED, USAGE, Problem
from ..shared.objects import GROUP, Peripheral
from ..shared.workloads import CLAIM_ANNOTATION, LABEL, OWN_CLAIM
from ..terminal import Terminal
from ..terminal.output import to_yaml
from . import cluster, grant, patch, rollout
from .cluster import TEMPLATES, Cluster, Workload, claims_of, devices_of, key_of
from .grant import Step
from .shortage import shortage
from .template import Wishes, label, template

_KINDS = {
    **dict.fromkeys(("deployment", "deployments", "deploy"), "deployment"),
    **dict.fromkeys(("statefulset", "statefulsets", "sts"), "statefulset"),
}


@dataclass(frozen=True)
class Options:
    """The options of the command. `timeout` is in seconds."""

    workload: str
    devices: Sequence[str] = ()
    players: int = 0
    preset: str = ""
    container: str = ""
    device_class: str = claims.DEVICE_CLASS
    undo: bool = False
    dry_run: bool = False
    force: bool = False
    output: str = ""
    timeout: int = 120
    wake_press: bool = True
    page_only: bool = False


def use(kubectl: Kubectl, terminal: Terminal, options: Options) -> int:
    """Returns the exit status."""
    if options.undo and (options.devices or options.players or options.preset or options.output):
        raise Problem("--undo takes all controllers away, so it needs only the workload.", USAGE)
    if options.page_only and (
        options.devices or options.players or options.preset or options.output
    ):
        raise Problem("--page-only changes no controllers, so it needs only the workload.", USAGE)
    terminal.wait()
    item = _workload(kubectl, options.workload)
    workload = Workload.of(item)
    kubectl = kubectl.without_namespace().with_namespace(workload.namespace)
    if options.page_only:
        return _for_the_page(kubectl, terminal, item, options)
    if options.undo:
        return _undo(kubectl, terminal, item, options.dry_run)
    host_users = item["spec"]["template"]["spec"].get("hostUsers") is not False
    named = _named(kubectl, options.devices)
    how = options.players, options.preset, options.device_class, host_users, options.wake_press
    wanted = template(workload, Wishes(named, *how))
    name, container = wanted["metadata"]["name"], patch.container_of(item, options.container)
    giving = partial(patch.giving, by_annotation=_is_for_annotation(kubectl, item))
    if options.output:
        _print_yaml(
            kubectl, terminal, item, wanted, giving(patch.without_use(item), name, container)
        )
        return OK
    change = giving(item, name, container)
    now = cluster.read(kubectl, workload.namespace)
    steps = [
        *_creations(kubectl, now, wanted, options.device_class),
        *_changes(kubectl, now, item, change),
    ]
    restarts, steps = bool(steps), [*steps, *grant.granting(kubectl, workload)]
    _show(terminal, steps, _notes(now, item))
    if restarts and not options.force:
        _refuse_in_vain(now, workload, wanted)
    if options.dry_run:
        terminal.say("Nothing was changed, because of --dry-run.")
        return OK
    for _, run in steps:
        run()
    return rollout.follow(kubectl, terminal, item, name, container, options.timeout)


def _workload(kubectl: Kubectl, text: str) -> Object:
    kind, _, name = text.rpartition("/")
    known = _KINDS.get(kind.lower().removesuffix(".apps") or "deployment")
    if not known or not name or name.startswith("-"):
        message = f"{text} is no deployment/NAME or statefulset/NAME. For other pods, run"
        raise Problem(f'{message} "kubectl bluetooth claim DEVICE --template".', USAGE)
    try:
        return kubectl.get(f"{known}s.apps", name)
    except KubectlError as error:
        if error.reason != "NotFound":
            raise
        others = (
            ", ".join(it["metadata"]["name"] for it in kubectl.items(f"{known}s.apps")) or "none"
        )
        raise Problem(
            f"This namespace has no {known} {name}. It has: {others}. For another one, add -n."
        ) from None


def _named(kubectl: Kubectl, devices: Sequence[str]) -> list[tuple[Peripheral, bool]]:
    found = {}
    for text in devices:
        known = find(kubectl, text)
        if speakers.is_speaker(kubectl, known):
            raise Problem(f"{known.label} is an audio device. See deploy/samples/speaker.", USAGE)
        if not known.has_input:
            raise Problem(f"{known.label}: {claims.NO_INPUT}", USAGE)
        found[known.name] = known, not address_in(text)
    if len({known.node for known, _ in found.values()} - {""}) > 1:
        listed = ", ".join(f"{known.label} on {known.node}" for known, _ in found.values())
        raise Problem(
            f"A pod gets the controllers of one node, but these are on several: {listed}.", USAGE
        )
    return list(found.values())


def _is_of_helm(item: Object) -> bool:
    return "meta.helm.sh/release-name" in item["metadata"].get("annotations", {})


def _is_for_annotation(kubectl: Kubectl, item: Object) -> bool:
    """Nearly every chart has a value for annotations. Without the policy they have no effect."""
    if not _is_of_helm(item):
        return False
    try:
        kubectl.get("mutatingadmissionpolicybindings", f"claim.{GROUP}")
    except KubectlError:
        return False
    return True


def _creations(kubectl: Kubectl, now: Cluster, wanted: Object, device_class: str) -> Iterator[Step]:
    if device_class == claims.DEVICE_CLASS and device_class not in now.classes:
        yield (
            f"Create the DeviceClass {device_class}",
            partial(kubectl.create, claims.device_class()),
        )
    if key_of(wanted) not in now.templates:
        text = f"Create the ResourceClaimTemplate {wanted['metadata']['name']}"
        yield text, partial(kubectl.create, wanted)


def _changes(kubectl: Kubectl, now: Cluster, item: Object, change: Object) -> Iterator[Step]:
    workload, spec = Workload.of(item), change.get("spec", {})
    annotations = spec.get("template", {}).get("metadata", {}).get("annotations", {})
    parts = {
        f"give its pods the annotation {CLAIM_ANNOTATION}": any(annotations.values()),
        "change the claims of its pods": "template" in spec and not any(annotations.values()),
        f"set its strategy to {spec.get('strategy', {}).get('type')}": "strategy" in spec,
        "restart it": "template" in spec,
    }
    if change:
        listed = ", ".join(text for text, is_due in parts.items() if is_due) or "mark it"
        arguments = (f"{workload.kind}s.apps", workload.name, f"--patch={json.dumps(change)}")
        yield f"Change {workload}: {listed}", partial(kubectl.run, "patch", *arguments)
    for pod in rollout.left_behind(now, item) if "template" in spec else ():
        text = f"Delete the pod {pod}, which the StatefulSet would not replace"
        yield text, partial(kubectl.delete, "pod", pod)


def _notes(now: Cluster, item: Object) -> Iterator[str]:
    for entry in item["spec"]["template"]["spec"].get("resourceClaims", ()):
        known = now.templates if "resourceClaimTemplateName" in entry else now.claims
        name = entry.get("resourceClaimTemplateName") or entry["resourceClaimName"]
        found = known.get(f"{item['metadata']['namespace']}/{name}")
        if entry["name"] != OWN_CLAIM and found and now.is_ours(devices_of(found)):
            yield f"It also keeps its claim {entry['name']}, which needs controllers of its own."
    marks = {**item["metadata"].get("labels", {}), **item["metadata"].get("annotations", {})}
    if _is_of_helm(item):
        yield "helm upgrade keeps this, unless the chart sets the same fields itself."
    if any(
        key.startswith(("argocd.argoproj.io/", "kustomize.toolkit.fluxcd.io/")) for key in marks
    ):
        yield "Argo CD or Flux can undo this. With -o yaml you get it for your repository instead."
    if item["spec"].get("replicas", 1) > 1:
        yield "It has several replicas, and each of them needs controllers of its own."


def _show(terminal: Terminal, steps: Sequence[Step], notes: Iterator[str]) -> None:
    for number, (text, _) in enumerate(steps, 1):
        terminal.result(f"{number:2}. {text}.")
    for note in notes if steps else ["Nothing has to be changed."]:
        terminal.result(note)


def _refuse_in_vain(now: Cluster, workload: Workload, wanted: Object) -> None:
    """The program would be stopped, and its next pod would wait."""
    pods = [pod for pod in now.pods.values() if Workload.of(pod) == workload]
    ending = {key for pod in pods for entry, key in claims_of(pod) if entry["name"] == OWN_CLAIM}
    then = replace(now, classes={claims.DEVICE_CLASS: claims.device_class(), **now.classes})
    found = shortage(then, workload, devices_of(wanted), ending)
    if found is not None and found.status == "problem":
        lines = (
            found.text,
            found.command and f"    {found.command}",
            "Nothing was changed. To let its pod wait, add --force.",
        )
        raise Problem("\n".join(filter(None, lines)), UNFINISHED)


def _undo(kubectl: Kubectl, terminal: Terminal, item: Object, dry_run: bool) -> int:
    workload = Workload.of(item)
    now = cluster.read(kubectl, workload.namespace)
    steps = [*grant.revoking(kubectl, workload), *_changes(kubectl, now, item, patch.taking(item))]
    for found in now.templates.values():
        metadata = found["metadata"]
        if (metadata["namespace"], metadata.get("labels", {}).get(LABEL)) == (
            workload.namespace,
            label(workload),
        ):
            text = f"Delete the ResourceClaimTemplate {metadata['name']}"
            steps.append((text, partial(kubectl.delete, TEMPLATES, metadata["name"])))
    _show(terminal, steps, iter(()))
    for _, run in () if dry_run else steps:
        run()
    if steps:
        terminal.say(
            "Nothing was changed, because of --dry-run."
            if dry_run
            else f"The controllers of {workload} are free when its pod has ended."
        )
    return OK


def _for_the_page(kubectl: Kubectl, terminal: Terminal, item: Object, options: Options) -> int:
    workload = Workload.of(item)
    if not options.undo and patch.BEFORE not in item["metadata"].get("annotations", {}):
        raise Problem(f'First give it controllers: "{workload.use}".')
    if not options.undo and (problem := grant.obstacle(kubectl, grant.guards(kubectl))):
        raise Problem(problem)
    steps = list((grant.revoking if options.undo else grant.granting)(kubectl, workload))
    _show(terminal, steps, iter(()))
    for _, run in () if options.dry_run else steps:
        run()
    if steps and options.dry_run:
        terminal.say("Nothing was changed, because of --dry-run.")
    return OK


def _print_yaml(
    kubectl: Kubectl, terminal: Terminal, item: Object, wanted: Object, change: Object
) -> None:
    """The patch is a comment, because `kubectl apply` would take it for the whole workload."""
    terminal.ready()
    if claims.DEVICE_CLASS in json.dumps(wanted["spec"]) and claims.is_missing(
        kubectl, claims.DEVICE_CLASS
    ):
        print(f"{to_yaml(claims.device_class())}\n---")
    print(to_yaml(wanted))
    named = {name: item[name] for name in ("apiVersion", "kind")}
    named["metadata"] = {"name": item["metadata"]["name"]}
    print(f"# Add this to the {item['kind']}, or use it as a patch for kustomize:")
    print(
        *(f"#   {line}" for line in to_yaml(named | {"spec": change["spec"]}).splitlines()),
        sep="\n",
    )
