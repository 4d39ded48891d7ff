"""Lists several kinds of objects with one kubectl process.

To start kubectl takes more CPU time than to list a few objects, so kinds are listed together. If
the API server refuses one kind, kubectl prints the others all the same, and one error line for that
kind (ContinueOnError in k8s.io/kubectl, pkg/cmd/get).
"""

from __future__ import annotations

import json
import re
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from typing import NamedTuple

from .kubectl import Kubectl, KubectlError, Object

# The field managers of a workload show which tool applies it.
WITH_MANAGERS = "--show-managed-fields"
_UNKNOWN_KIND = re.compile(r"""doesn't have a resource type "(\w+)\"""")
# Finds the resource in the API server's errors Forbidden and NotFound.
_REFUSED_KIND = re.compile(r'(?:cannot list resource "|, Resource=)(\w+)"')


class Kind(NamedTuple):
    """A kind of object, such as "Deployment", and its name for kubectl: "deployments.v1.apps".

    Without the version, kubectl searches all API groups for the name, which costs CPU time.
    """

    name: str
    resource: str

    @property
    def plural(self) -> str:
        """The name of the resource without its version and API group."""
        return self.resource.partition(".")[0]


@dataclass(frozen=True)
class Lists:
    """The objects of several kinds, and the error for each kind that could not be listed."""

    objects: Sequence[Object] = ()
    errors: Mapping[Kind, KubectlError] = field(default_factory=dict)

    def items(self, kind: Kind) -> list[Object]:
        """Return the objects of one kind, or raise the KubectlError of that kind."""
        if kind in self.errors:
            raise self.errors[kind]
        return [item for item in self.objects if item["kind"] == kind.name]

    def __or__(self, other: Lists) -> Lists:
        return Lists([*self.objects, *other.objects], {**self.errors, **other.errors})


def list_kinds(kubectl: Kubectl, kinds: Sequence[Kind], *options: str) -> Lists:
    """List the objects of these kinds. `options` are options of `kubectl get`.

    An error that names no kind, such as that of a failed connection, counts for every kind.
    """
    resources = ",".join(kind.resource for kind in kinds)
    try:
        return Lists(kubectl.items(resources, *options, WITH_MANAGERS))
    except KubectlError as error:
        if unknown := _named_in(str(error), _UNKNOWN_KIND, kinds):
            # kubectl has asked for nothing yet.
            others = [kind for kind in kinds if kind != unknown]
            found = list_kinds(kubectl, others, *options) if others else Lists()
            return found | Lists(errors={unknown: error})
        return _partial(error, kinds)


def list_as_stored(kubectl: Kubectl, kind: Kind, path: str) -> Lists:
    """List one kind by its path in the API, which is for lists that can be long.

    kubectl passes such an answer on unchanged, and so spends almost no time on each object.
    """
    try:
        items = json.loads(kubectl.run("get", f"--raw={path}"))["items"]
    except KubectlError as error:
        return Lists(errors={kind: error})
    return Lists([{**item, "kind": kind.name} for item in items])


def is_missing(error: KubectlError) -> bool:
    """Return whether the error of a list says that the cluster lacks the kind."""
    return error.reason == "NotFound" or bool(_UNKNOWN_KIND.search(str(error)))


def _partial(error: KubectlError, kinds: Sequence[Kind]) -> Lists:
    """Return what a failed kubectl has listed, if each of its errors belongs to one kind."""
    errors = {}
    for line in str(error).splitlines():
        kind = _named_in(line, _REFUSED_KIND, kinds)
        if kind is None:
            return Lists(errors=dict.fromkeys(kinds, error))
        errors[kind] = KubectlError(line)
    return Lists(json.loads(error.output)["items"] if error.output else [], errors)


def _named_in(text: str, pattern: re.Pattern[str], kinds: Sequence[Kind]) -> Kind | None:
    found = pattern.search(text)
    return next((kind for kind in kinds if found and kind.plural == found[1]), None)
