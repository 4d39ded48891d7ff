"""`draplugin explain`: why a claim is allocated, or is not."""

from __future__ import annotations

import argparse
import json
import sys
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from typing import Any

from draplugin.api import ResourceClaim
from draplugin.api._files import Document
from draplugin.api._meta import ObjectMeta
from draplugin.api.claim import DeviceAllocationConfiguration, ResourceClaimSpec
from draplugin.cel import NEWEST, Version
from draplugin.explain._advice import NO_CHANGE
from draplugin.explain._cluster import ClusterState, Pod, claim_key, read_cluster
from draplugin.explain._extended import claim_for
from draplugin.explain._lint import Context
from draplugin.explain._matching import Status, limited_cost
from draplugin.explain._pod import explain_pod
from draplugin.explain._report import Explanation, class_names, explain
from draplugin.explain._taint_rules import completed
from draplugin.explain._workloads import mapping_at, uses_claims

from .common import (
    FILES,
    UsageError,
    add_server_option,
    clean,
    format_table,
    known_rules,
    paint,
    read_documents,
    server_version,
)
from .findings import Findings, why_unreadable

HELP = """Explain why the scheduler can or cannot allocate a claim.

  draplugin explain -f claim.yaml                 claims, templates or workloads in a file
  draplugin explain claim NAME [-n NAMESPACE]     a claim in the cluster
  draplugin explain pod NAME [-n NAMESPACE]       the claims of a pod in the cluster

Files can also contain classes, slices, nodes and other claims. If they contain no ResourceSlice,
the other objects are read from the cluster. The findings of `draplugin lint` are printed first.
"""
_COLOURS = {
    **dict.fromkeys((Status.ALLOCATED, Status.CHOSEN, Status.AVAILABLE), "good"),
    **dict.fromkeys((Status.TAINTED, Status.IN_USE, Status.TOO_SMALL, Status.BAD_POOL), "warning"),
    **dict.fromkeys((Status.NO_MATCH, Status.OTHER_NODE), "dim"),
    Status.ERROR: "bad",
}
_VERDICTS = {
    "allocated": "good",
    "possible": "good",
    "waiting": "warning",
    "unknown": "warning",
    "error": "bad",
}


def add_options(parser: argparse.ArgumentParser) -> None:
    """Add the options of the subcommand."""
    text = "kind of the object in the cluster"
    parser.add_argument("kind", nargs="?", choices=("claim", "pod"), help=text)
    parser.add_argument("name", nargs="?", metavar="NAME", help="name of the object in the cluster")
    text = f"{FILES}; can be repeated"
    parser.add_argument("-f", "--file", action="append", default=[], metavar="FILE", help=text)
    text = "namespace of the object (default: the namespace of the context)"
    parser.add_argument("-n", "--namespace", help=text)
    text = "kubeconfig file (default: as for kubectl)"
    parser.add_argument("--kubeconfig", metavar="FILE", help=text)
    parser.add_argument("--context", help="context of the kubeconfig (default: the current one)")
    add_server_option(parser)
    parser.add_argument("--json", action="store_true", help="print a JSON line for each claim")


@dataclass(frozen=True, slots=True)
class _Query:
    """Claims to explain together, and the pod that uses them, if it is known."""

    claims: list[ResourceClaim]
    pod: Pod | None = None


def run(options: argparse.Namespace) -> int:
    """Explain the selected claims; return 1 unless all are or can be allocated."""
    if bool(options.kind) == bool(options.file) or bool(options.kind) != bool(options.name):
        raise UsageError("specify either -f FILE, or `claim NAME`, or `pod NAME`")
    documents = [document for name in options.file for document in read_documents(name)]
    findings = Findings()
    try:
        with limited_cost():
            queries, explanations = _examine(options, documents, findings)
    except UsageError:
        # The findings may name the cause, such as an unreadable file with the missing slices.
        findings.show(sys.stderr)
        raise
    findings.show(sys.stderr if options.json or not explanations else sys.stdout)
    if not explanations:
        limits = ", ".join(name for query in queries if query.pod for name in query.pod.limits)
        why = f"; no DeviceClass has the extendedResourceName {limits}" if limits else ""
        raise UsageError(f"there is no claim to explain{why}")
    if options.json:
        more = {"findings": [report.as_json() for report in findings.reports]}
        print("\n".join(json.dumps(explanation.as_json() | more) for explanation in explanations))
    else:
        print("\n\n".join(map(render, explanations)))
    verdicts = {explanation.verdict for explanation in explanations}
    return 0 if verdicts <= {"allocated", "possible"} and not findings.has_errors else 1


def _examine(
    options: argparse.Namespace, documents: Sequence[Document], findings: Findings
) -> tuple[list[_Query], list[Explanation]]:
    """Explain the selected claims, and add what lint finds to `findings` even after an error."""
    server = server_version(options)
    problems = [why_unreadable(document) for document in documents]
    pairs = list(zip(documents, problems, strict=True))
    objects = [document.object for document, problem in pairs if not problem]
    others: list[dict[str, Any]] = []
    queries: list[_Query] = []
    try:
        others, gaps, of_cluster = _from_cluster(options, read_cluster(objects))
        if options.server is None and of_cluster > NEWEST:
            server = known_rules("{}.{}".format(*of_cluster))
        objects = [_in_namespace(obj, options.namespace) for obj in objects]
        # The rules of an older cluster count as they do there, whichever version is imitated.
        objects = [dict(completed(obj, of_cluster)) for obj in objects]
        others = [dict(completed(obj, of_cluster)) for obj in others]
        files = read_cluster(objects, server=server)
        cluster, queries = _queries(options, files, objects, others)
        gaps += _skipped(files, queries)
    finally:
        context = Context.of([*others, *objects], server)
        for document, problem in pairs:
            findings.check(_as_applied(document, options.namespace), context, problem)
        stored = _used(others, objects, options, queries)
        findings.check_stored(stored, replace(context, server=max(server, NEWEST)))
    explanations = [
        _completed(explanation, findings.correction(_names(claim, query.pod)), gaps)
        for query in queries
        for claim, explanation in zip(query.claims, _explain(cluster, query), strict=True)
    ]
    return queries, explanations


def _from_cluster(
    options: argparse.Namespace, files: ClusterState
) -> tuple[list[dict[str, Any]], list[str], Version]:
    """Return the cluster's objects, notes about unreadable ones, and its version.

    The cluster is not read if the files suffice. Sets `options.namespace` to the default of the
    cluster if it is not set.
    """
    has_claims = files.claims or files.templates or files.pods
    if not options.kind and (files.slices or not has_claims):
        return [], [], NEWEST
    from . import cluster as _cluster

    reading = _cluster.read(options.kubeconfig, options.context, options.namespace)
    options.namespace = reading.namespace
    return reading.objects, reading.gaps, reading.server


def _completed(explanation: Explanation, correction: str, gaps: Sequence[str]) -> Explanation:
    """Add the notes about unreadable objects, and lint's correction if nothing else is advised."""
    change = correction if correction and explanation.change == NO_CHANGE else explanation.change
    return replace(explanation, change=change, notes=(*explanation.notes, *gaps))


def _in_namespace(obj: dict[str, Any], namespace: str | None) -> dict[str, Any]:
    """Return the object with `namespace` filled in if it names none, as kubectl would apply it."""
    metadata = mapping_at(obj, "metadata")
    if not namespace or metadata.get("namespace"):
        return obj
    return {**obj, "metadata": {**metadata, "namespace": namespace}}


def _as_applied(document: Document, namespace: str | None) -> Document:
    """Put a workload into its namespace, where lint looks for the claims that it names."""
    if not uses_claims(document.object):
        return document
    return replace(document, object=_in_namespace(document.object, namespace))


def _names(claim: ResourceClaim, pod: Pod | None) -> dict[str, set[str]]:
    """Return the names of the objects that the explanation of a claim is about, by kind."""
    # A claim that is made from a template without a pod has the name of that template.
    templates = {entry.template for entry in pod.claims} if pod else {claim.metadata.name}
    return {
        "ResourceClaim": {claim.metadata.name},
        "ResourceClaimTemplate": templates - {""},
        "DeviceClass": class_names(claim),
        "Pod": {pod.name} if pod else set(),
    }


def _used(
    stored: Sequence[dict[str, Any]],
    in_files: Sequence[dict[str, Any]],
    options: argparse.Namespace,
    queries: Sequence[_Query],
) -> Iterator[dict[str, Any]]:
    """Iterate over the cluster's objects that are explained, unless the files replace them."""
    keys = {("Pod", options.namespace, options.name)} if options.kind == "pod" else set()
    for query in queries:
        for claim in query.claims:
            keys |= {("DeviceClass", "", name) for name in class_names(claim)}
            if claim.metadata.uid:
                keys.add(("ResourceClaim", claim.metadata.namespace, claim.metadata.name))
        if pod := query.pod:
            if pod.is_created:
                keys.add(("Pod", pod.namespace, pod.name))
            # A template matters only until the pod has its claim.
            templates = (entry.template for entry in pod.claims if not entry.claim)
            keys |= {("ResourceClaimTemplate", pod.namespace, name) for name in templates}
    keys -= set(map(_key, in_files))
    return (obj for obj in stored if _key(obj) in keys)


def _key(obj: dict[str, Any]) -> tuple[str, str, str]:
    kind = str(obj.get("kind"))
    metadata = mapping_at(obj, "metadata")
    namespace = "" if kind == "DeviceClass" else str(metadata.get("namespace") or "")
    return kind, namespace, str(metadata.get("name"))


def _explain(cluster: ClusterState, query: _Query) -> list[Explanation]:
    if query.pod is not None and len(query.claims) > 1:
        return explain_pod(cluster, query.pod, query.claims)
    return [explain(cluster, claim, query.pod) for claim in query.claims]


def _queries(
    options: argparse.Namespace,
    files: ClusterState,
    objects: list[dict[str, Any]],
    others: list[dict[str, Any]],
) -> tuple[ClusterState, list[_Query]]:
    # The files come first, so that they win over an older version in the cluster.
    cluster = read_cluster([*objects, *others], server=files.server) if others else files
    cluster = replace(cluster, classes={**cluster.classes, **files.classes})
    if not options.kind:
        return cluster, _queries_in_files(files, cluster)
    if options.kind == "claim":
        claim = cluster.claim(options.namespace, options.name)
        if claim is None:
            claims = [
                other.metadata for other in cluster.claims if other.metadata.name == options.name
            ]
            raise _not_found("claim", options, [metadata.namespace for metadata in claims])
        return cluster, [_Query([claim], _only_pod(cluster, claim))]
    pods = [pod for pod in cluster.pods if pod.name == options.name]
    pod = next((pod for pod in pods if pod.namespace == options.namespace), None)
    if pod is None:
        raise _not_found("pod", options, [pod.namespace for pod in pods])
    return cluster, [_Query(list(_claims_of(cluster, pod)), pod)]


def _not_found(kind: str, options: argparse.Namespace, namespaces: list[str]) -> UsageError:
    hint = f"; try -n {' or -n '.join(sorted(namespaces))}" if namespaces else ""
    return UsageError(f"{kind} {options.namespace}/{options.name} does not exist{hint}")


def _queries_in_files(files: ClusterState, cluster: ClusterState) -> list[_Query]:
    """Choose what to explain from the files.

    The first of these that exists is chosen: pods with claims, pending claims, any claims,
    templates.
    """
    of_pods = [_Query(list(_claims_of(cluster, pod)), pod) for pod in files.pods]
    if any(query.claims for query in of_pods):
        return of_pods
    pending = [claim for claim in files.claims if claim.status.allocation is None]
    claims = pending or list(files.claims)
    claims = claims or [
        _claim_from(template.metadata, template.spec.spec) for template in files.templates
    ]
    return [_Query([claim]) for claim in claims] or of_pods


def _skipped(files: ClusterState, queries: Sequence[_Query]) -> list[str]:
    """Return a note about the pending claims and the templates that are not explained, if any."""
    explained = {claim_key(claim) for query in queries for claim in query.claims}
    pods = [query.pod for query in queries if query.pod]
    used = {f"{pod.namespace}/{entry.template}" for pod in pods for entry in pod.claims}
    if not pods and not files.claims:
        used = explained
    names = [
        f"claim {claim_key(claim)}"
        for claim in files.claims
        if claim.status.allocation is None and claim_key(claim) not in explained
    ]
    names += [f"template {key}" for key in map(claim_key, files.templates) if key not in used]
    if not names:
        return []
    advice = "to explain them, leave out the other claims and workloads"
    return [f"explain has skipped {', '.join(names)}; {advice}"]


def _claim_from(metadata: ObjectMeta, spec: ResourceClaimSpec) -> ResourceClaim:
    return ResourceClaim(metadata=replace(metadata, uid=""), spec=spec)


def _claims_of(cluster: ClusterState, pod: Pod) -> Iterator[ResourceClaim]:
    for entry in pod.claims:
        claim = cluster.claim(pod.namespace, entry.claim) if entry.claim else None
        template = cluster.template(pod.namespace, entry.template) if entry.template else None
        if claim is not None:
            yield claim
        elif template is not None:
            metadata = ObjectMeta(name=f"{pod.name}-{entry.name}", namespace=pod.namespace)
            yield _claim_from(metadata, template.spec.spec)
        else:
            missing = f"claim {entry.claim}" if entry.claim else f"template {entry.template}"
            raise UsageError(f"pod {pod.name} uses {missing}, which does not exist")
    if extended := claim_for(pod.namespace, pod.name, pod.limits, cluster.classes.values()):
        yield extended


def _only_pod(cluster: ClusterState, claim: ResourceClaim) -> Pod | None:
    """Return the pod that uses the claim, or None unless there is exactly one.

    The pod matters because it limits the nodes on which the claim can be allocated.
    """
    namespace = claim.metadata.namespace or "default"
    name = claim.metadata.name
    pods = [
        pod
        for pod in cluster.pods
        if pod.namespace == namespace and any(entry.claim == name for entry in pod.claims)
    ]
    return pods[0] if len(pods) == 1 else None


def render(explanation: Explanation) -> str:
    """Format an explanation as text."""
    verdict = paint(clean(explanation.summary), _VERDICTS[explanation.verdict])
    lines = [f"claim {clean(explanation.claim)}: {verdict}"]
    lines += [f"  request {clean(str(request))}" for request in explanation.requests]
    if explanation.rows:
        lines += ["", _device_table(explanation)]
    if explanation.configuration:
        title = "Configuration for the driver (later blocks take precedence):"
        blocks = enumerate(explanation.configuration, 1)
        lines += ["", paint(title, "head")]
        lines += [f"  {number}. {_block(block)}" for number, block in blocks]
    notes = (*explanation.notes, *map(str, explanation.evictions))
    if notes:
        lines += ["", *(f"Note: {clean(note)}" for note in notes)]
    lines += ["", f"Suggested change: {clean(explanation.change)}"]
    return "\n".join(lines)


def _device_table(explanation: Explanation) -> str:
    rows = [
        [
            *((clean(text), "") for text in (row.request, row.node, row.device)),
            (str(row.status), _COLOURS[row.status]),
            (clean(row.reason), ""),
        ]
        for row in explanation.rows
    ]
    return format_table(("REQUEST", "NODE", "DEVICE", "STATUS", "REASON"), rows)


def _block(block: DeviceAllocationConfiguration) -> str:
    requests = ", ".join(block.requests) or "all requests"
    opaque = block.opaque
    text = opaque.parameters.text if opaque and opaque.parameters else ""
    return clean(f"{block.source} {opaque.driver if opaque else ''} ({requests}): {text}")
