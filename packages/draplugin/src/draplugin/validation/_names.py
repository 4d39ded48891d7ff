"""Validation rules for names and metadata (k8s.io/apimachinery/pkg/util/validation)."""

from __future__ import annotations

from collections.abc import Sequence

from draplugin.api._formats import (
    C_IDENTIFIER,
    byte_count,
    key_problems,
    label_problems,
    subdomain_problems,
    value_problems,
)
from draplugin.api._limits import MAX_DOMAIN_BYTES, MAX_ID_BYTES
from draplugin.api._meta import ObjectMeta, OwnerReference

from ._findings import INVALID, REQUIRED, TOO_LONG, TYPE_INVALID, Field

_MAX_ANNOTATIONS_BYTES = 256 * 1024
# Finalizers without a domain that Kubernetes itself uses (pkg/apis/core/helper).
_KUBERNETES_FINALIZERS = ("kubernetes", "orphan", "foregroundDeletion")


def check_driver_name(field: Field, name: str, *, declarative: bool = False) -> None:
    """Validate a driver name: a DNS subdomain of at most 63 bytes, in upper or lower case."""
    if not name:
        field.add(REQUIRED, "must name a driver", declarative=declarative)
        if field.server >= (1, 37) and declarative:
            return
    if byte_count(name) > MAX_DOMAIN_BYTES:
        message = f"must be at most {MAX_DOMAIN_BYTES} bytes, has {byte_count(name)}"
        field.add(TOO_LONG, message, declarative=declarative)
        if field.server >= (1, 37) and declarative:
            return
    field.invalid(subdomain_problems(name.lower()), declarative=declarative)


def check_identifier(field: Field, name: str) -> None:
    """Validate a C identifier of at most 32 bytes."""
    if byte_count(name) > MAX_ID_BYTES:
        field.add(TOO_LONG, f"must be at most {MAX_ID_BYTES} bytes, has {byte_count(name)}")
    if not C_IDENTIFIER.match(name):
        reason = TYPE_INVALID if field.server < (1, 33) else INVALID
        field.add(reason, "must consist of letters, digits and '_', and not start with a digit")


def check_qualified_name(field: Field, name: str) -> None:
    """Validate `name` or `domain/name`. Before 1.38, anything with more slashes is accepted."""
    parts = name.split("/")
    empty = REQUIRED if field.server < (1, 33) else INVALID
    if not name and field.server < (1, 33):
        field.add(REQUIRED, "must have a name")
    elif len(parts) == 1:
        check_identifier(field, name)
    elif len(parts) == 2:
        if parts[0]:
            check_driver_name(field, parts[0])
        else:
            field.add(empty, "the domain must not be empty")
        if parts[1]:
            check_identifier(field, parts[1])
        else:
            field.add(empty, "the name must not be empty")
    elif field.server >= (1, 38):
        field.add(INVALID, "must not contain more than one slash")


def check_fully_qualified_name(field: Field, name: str) -> None:
    """Validate a name with a domain, `domain/name`."""
    check_qualified_name(field, name)
    domain, slash, _ = name.partition("/")
    if field.server >= (1, 37) and name.count("/") == 1 and domain != domain.lower():
        # Upper case is allowed in the domain of an attribute, but not in a reference to it.
        field.add(INVALID, "the domain must be lower case")
    if not slash:
        target, reason = (
            (field.at("domain"), REQUIRED) if field.server < (1, 33) else (field, INVALID)
        )
        target.add(reason, "must have a domain, such as example.com/name")


def check_metadata(field: Field, meta: ObjectMeta, *, namespaced: bool) -> None:
    """Validate the metadata of a new object."""
    prefix = meta.generate_name.rstrip("-")
    field.at("generateName").invalid(subdomain_problems(prefix) if prefix else [])
    if meta.name:
        field.at("name").invalid(subdomain_problems(meta.name))
    elif not meta.generate_name:
        field.at("name").add(REQUIRED, "must have a name or generateName")
    # The server removes the namespace of a kind that has none (rest.EnsureObjectNamespaceMatches).
    if namespaced and meta.namespace:
        field.at("namespace").invalid(label_problems(meta.namespace))
    check_labels_and_annotations(field, meta)
    _check_finalizers(field.at("finalizers"), meta.finalizers)
    # The server removes duplicates first (dedupOwnerReferences).
    _check_owners(field.at("ownerReferences"), tuple(dict.fromkeys(meta.owner_references)))


def check_labels_and_annotations(field: Field, meta: ObjectMeta) -> None:
    """Validate labels and annotations, which are also the metadata that a template can set."""
    for key, value in meta.labels.items():
        field.at("labels").invalid([*key_problems(key), *value_problems(value)])
    annotations = field.at("annotations")
    for key in meta.annotations:
        annotations.invalid(key_problems(key.lower()))
    size = sum(byte_count(key) + byte_count(value) for key, value in meta.annotations.items())
    if size > _MAX_ANNOTATIONS_BYTES:
        annotations.add(TOO_LONG, f"must be at most {_MAX_ANNOTATIONS_BYTES} bytes in total")


def _check_finalizers(field: Field, names: Sequence[str]) -> None:
    for index, name in enumerate(names):
        field.invalid(key_problems(name))
        if "/" not in name and name not in _KUBERNETES_FINALIZERS:
            field.at(index).add(INVALID, "must have a domain, such as example.com/finalizer")
    if {"orphan", "foregroundDeletion"} <= set(names):
        field.add(INVALID, "must not have both orphan and foregroundDeletion")


def _check_owners(field: Field, owners: Sequence[OwnerReference]) -> None:
    for index, owner in enumerate(owners):
        _check_owner(field.at(index) if field.server >= (1, 37) else field, owner)
    controllers = sum(owner.controller is True for owner in owners)
    for _ in range(controllers - 1):
        field.add(INVALID, "must have at most one controller")


def _check_owner(field: Field, owner: OwnerReference) -> None:
    empty = REQUIRED if field.server >= (1, 37) else INVALID
    group, slash, version = owner.api_version.partition("/")
    if owner.api_version and ("/" in version or not (version if slash else group)):
        field.at("apiVersion").add(INVALID, "must be a version, or a group and a version")
    values = (owner.api_version, owner.kind, owner.name, owner.uid)
    for name, value in zip(("apiVersion", "kind", "name", "uid"), values, strict=True):
        if not value:
            field.at(name).add(empty, "must not be empty")
    if (owner.api_version, owner.kind) == ("v1", "Event"):
        field.add(INVALID, "must not be an Event")
