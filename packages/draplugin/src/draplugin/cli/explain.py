"""`draplugin explain`: why a claim is allocated, or is not."""

from __future__ import annotations

import argparse
import json
import sys
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, replace
from typing import Any, TextIO

from draplugin._deprecated.explain import json_keys as deprecated_keys
from draplugin.api import ResourceClaim
from draplugin.api.claim import DeviceAllocationConfiguration, ResourceClaimSpec
from draplugin.api.files import Document
from draplugin.api.meta import ObjectMeta
from draplugin.cel import NEWEST
from draplugin.explain._extended import claim_for
from draplugin.explain.cluster import ClusterState, Pod, read_cluster
from draplugin.explain.lint import Context, Report
from draplugin.explain.matching import Status, limited_cost
from draplugin.explain.pod import explain_pod
from draplugin.explain.report import Explanation, class_names, explain
from draplugin.explain.workloads import mapping_at

from . import lint
from .common import (
    FILES,
    UsageError,
    add_server_option,
    clean,
    format_table,
    paint,
    place,
    read_documents,
    server_version,
)

HELP = """Explain why the scheduler allocates a claim, or does not.

  draplugin explain -f claim.yaml                 claims, templates or workloads in a file
  draplugin explain claim NAME [-n NAMESPACE]     a claim in the cluster
  draplugin explain pod NAME [-n NAMESPACE]       the claims of a pod in the cluster

Files can also contain classes, slices, nodes and other claims. If they contain no ResourceSlice,
the other objects are read from the cluster. What `draplugin lint` finds is printed first.
"""
_COLOURS = {
    **dict.fromkeys((Status.ALLOCATED, Status.CHOSEN, Status.AVAILABLE), "good"),
    **dict.fromkeys((Status.TAINTED, Status.IN_USE, Status.TOO_SMALL, Status.BAD_POOL), "warning"),
    **dict.fromkeys((Status.NO_MATCH, Status.OTHER_NODE), "dim"),
    Status.ERROR: "bad",
}
_VERDICTS = {"allocated": "good", "possible": "good", "waiting": "warning", "error": "bad"}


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
    objects, problems = _readable(documents)
    files = read_cluster(objects)
    others: list[dict[str, Any]] = []
    if options.kind or (not files.slices and (files.claims or files.templates or files.pods)):
        from . import _cluster

        try:
            others, options.namespace = _cluster.read(
                options.kubeconfig, options.context, options.namespace
            )
        except UsageError as error:
            # Also report the unreadable files, because one of them may contain the missing slices.
            raise UsageError("; ".join([*map(clean, problems), str(error)])) from None
    if options.namespace:
        objects = [_in_namespace(obj, options.namespace) for obj in objects]
    context = Context.of([*others, *objects], server_version(options))
    with limited_cost():
        findings = _findings(documents, context)
        try:
            cluster, queries = _queries(options, objects, others)
        except UsageError:
            _print_findings(findings, sys.stderr)
            raise
        explanations = [found for query in queries for found in _explain(cluster, query)]
        findings += _findings(_used(others, queries), replace(context, server=NEWEST))
    _print_findings(findings, sys.stderr if options.json or not explanations else sys.stdout)
    for problem in problems:
        print(f"draplugin: {clean(problem)}; this object is ignored", file=sys.stderr)
    if not explanations:
        limits = ", ".join(name for query in queries if query.pod for name in query.pod._limits)
        why = f"; no DeviceClass has the extendedResourceName {limits}" if limits else ""
        raise UsageError(f"there is no claim to explain{why}")
    if options.json:
        more = {"findings": [report.as_json() for report in findings]}
        print(
            "\n".join(
                json.dumps(explanation.as_json() | deprecated_keys(explanation) | more)
                for explanation in explanations
            )
        )
    else:
        print("\n\n".join(map(render, explanations)))
    is_refused = problems or not all(report.accepted for report in findings)
    verdicts = {explanation.verdict for explanation in explanations}
    return 0 if verdicts <= {"allocated", "possible"} and not is_refused else 1


def _readable(documents: Sequence[Document]) -> tuple[list[dict[str, Any]], list[str]]:
    """Return the objects that can be read, and an error message for each other document."""
    objects = []
    problems = []
    for document in documents:
        problem = document.problem
        try:
            read_cluster([document.object])
        except ValueError as error:
            problem = str(error)
        if problem:
            problems.append(f"{place(document)}: {problem}")
        else:
            objects.append(document.object)
    return objects, problems


def _in_namespace(obj: dict[str, Any], namespace: str) -> dict[str, Any]:
    """Return the object with `namespace` filled in if it names none, as kubectl would apply it."""
    metadata = mapping_at(obj, "metadata")
    return {**obj, "metadata": {**metadata, "namespace": metadata.get("namespace") or namespace}}


def _findings(documents: Iterable[Document], context: Context) -> list[Report]:
    return [report for report in lint.check(documents, context) if report.errors or report.warnings]


def _print_findings(findings: Sequence[Report], file: TextIO) -> None:
    for report in findings:
        print(lint.render(report), end="\n\n", file=file)


def _used(objects: Sequence[dict[str, Any]], queries: Sequence[_Query]) -> Iterator[Document]:
    """Iterate over the claims, classes and pods of the cluster that the queries are about."""
    claims = [claim for query in queries for claim in query.claims]
    uids = {claim.metadata.uid for claim in claims}
    names = {("DeviceClass", "", name) for claim in claims for name in class_names(claim)}
    names |= {
        ("Pod", query.pod.namespace, query.pod.name)
        for query in queries
        if query.pod and query.pod.is_created
    }
    for obj in objects:
        metadata = obj["metadata"]
        if (
            metadata["uid"] in uids
            or (obj["kind"], metadata.get("namespace", ""), metadata["name"]) in names
        ):
            yield Document("cluster", 0, obj)


def _explain(cluster: ClusterState, query: _Query) -> list[Explanation]:
    if query.pod is not None and len(query.claims) > 1:
        return explain_pod(cluster, query.pod, query.claims)
    return [explain(cluster, claim, query.pod) for claim in query.claims]


def _queries(
    options: argparse.Namespace, objects: list[dict[str, Any]], others: list[dict[str, Any]]
) -> tuple[ClusterState, list[_Query]]:
    files = read_cluster(objects)
    # The files come first, so that they win over an older version in the cluster.
    cluster = read_cluster([*objects, *others]) if others else files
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
    if extended := claim_for(pod.namespace, pod.name, pod._limits, cluster.classes.values()):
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
    lines += ["", *(f"Note: {clean(note)}" for note in notes)] if notes else []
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
