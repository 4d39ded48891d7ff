"""Reads and validates the files from which `kubectl bluetooth restore` restores Bluetooth keys.

A backup is the output of `kubectl bluetooth backup`, or of `kubectl get` as YAML or JSON.
"""

from __future__ import annotations

import re
import sys
from collections.abc import Iterator, Sequence
from contextlib import nullcontext
from pathlib import Path
from typing import Any

from ...cluster import stored_keys
from ...cluster.kubectl import Object
from ...cluster.stored_keys import FORMAT, Objects
from ...model.names import GROUP, is_address, name_of
from ...model.text import readable
from ...problem import USAGE, Problem
from .documents import DamagedError, parse
from .settings_merge import with_origin, without_origin

_LARGEST = 256 * 2**20  # bytes of one file
_LARGEST_SECRET = 2**20  # bytes of data; MaxSecretSize in k8s.io/api/core/v1/types.go
_NO_OBJECT = "a part of it is not a complete Kubernetes object"
_BASE64 = re.compile(r"[A-Za-z0-9+/]*+={0,2}")


def read(files: Sequence[str]) -> tuple[Objects, list[str]]:
    """Read backup files, and return the operator's objects and a list of the ignored objects.

    Each ignored object is listed as its kind and name. The file "-" is stdin. Raises Problem if a
    file is unreadable or damaged, if an object occurs in two different versions, or if the files
    contain none of the operator's objects.
    """
    found = Objects()
    others = []
    places = {"Adapter": found.adapters, "Peripheral": found.peripherals, "Secret": found.secrets}
    for file in files:
        try:
            for item in _items(parse(_content(file))):
                name = item["metadata"]["name"]
                if not _is_ours(item):
                    others.append(readable(f"{item['kind']} {name}"))
                    continue
                own = _checked(item)
                if without_origin(places[item["kind"]].setdefault(name, own)) != without_origin(
                    own
                ):
                    raise Problem(f"The backup has two versions of {item['kind']} {name}.", USAGE)
        except OSError as error:
            raise Problem(f"{file} cannot be read: {error.strerror}.", USAGE) from None
        except MemoryError:
            raise Problem(f"{file} is too large for this computer's memory.", USAGE) from None
        except (ValueError, LookupError, TypeError, AttributeError) as error:
            # The message of any other error could contain a key, so it is not shown.
            cause = error if isinstance(error, DamagedError) else _NO_OBJECT
            raise Problem(f"{file} is damaged, or is not a backup: {cause}.", USAGE) from None
    if found == Objects():
        raise Problem(f"There is no key, Adapter or Peripheral in {', '.join(files)}.", USAGE)
    return found, others


def _content(file: str) -> bytes:
    """Return the content of a backup, or of stdin for "-". Raises Problem if it is too large."""
    with nullcontext(sys.stdin.buffer) if file == "-" else Path(file).open("rb") as stream:
        data = stream.read(_LARGEST + 1)
    if len(data) > _LARGEST:
        name = "The standard input" if file == "-" else file
        limit = f"{_LARGEST // 2**20} MiB"
        raise Problem(f"{name} has more than {limit}, which is the limit for a backup.", USAGE)
    return data


def _items(documents: Iterator[Any]) -> Iterator[Object]:
    """Yield the Kubernetes objects in these documents, replacing each list with its items."""
    for document in documents:
        yield from document["items"] if document["kind"].endswith("List") else [document]


def _is_ours(item: Object) -> bool:
    """Return whether an object of a backup is an Adapter, a Peripheral or a key Secret to restore.

    Among the objects that were being deleted, only a Peripheral counts. Raises Problem for a Secret
    of liken's Go operator.
    """
    metadata = item["metadata"]
    if "deletionTimestamp" in metadata:
        return bool(item["kind"] == "Peripheral")
    if item["kind"] != "Secret":
        is_kind = item["kind"] in ("Adapter", "Peripheral")
        return is_kind and item["apiVersion"].startswith(f"{GROUP}/")
    if item.get("type") == "Opaque" and stored_keys.RADIO in stored_keys.marks(item, "labels"):
        message = "The backup has keys of liken's Go operator. See docs/start/migrating.md."
        raise Problem(message, USAGE)
    return item.get("type") == stored_keys.SECRET_TYPE and bool(stored_keys.role(metadata["name"]))


def _checked(item: Object) -> Object:
    """Validate an object of a backup, and return it without cluster-specific metadata.

    Raises DamagedError if the object is damaged, and Problem if a Secret is in the format of a
    later release.
    """
    own = stored_keys.portable(with_origin(item))
    name = own["metadata"]["name"]
    marks = (*own["metadata"]["labels"].values(), *own["metadata"]["annotations"].values())
    if not all(isinstance(text, str) for text in marks):
        raise DamagedError(readable(f"see the labels and annotations of {own['kind']} {name}"))
    kind = own["kind"]
    if kind != "Secret":
        if not (is_address(name) and name == name_of(name) and isinstance(own["spec"], dict)):
            raise DamagedError(readable(f"see {kind} {name}"))
        # A device that was being unpaired is restored as blocked, so that it cannot connect again.
        is_revoked = "deletionTimestamp" in item["metadata"]
        return {**own, "spec": own["spec"] | {"trusted": False}} if is_revoked else own
    if stored_keys.marks(own, "annotations").get(FORMAT, "2") not in ("1", "2"):
        raise Problem(f"Secret {name} is from a later release. Update the plugin.", USAGE)
    values = own["data"].values()
    if not (values and all(len(text) % 4 == 0 and _BASE64.fullmatch(text) for text in values)):
        raise DamagedError(f"see Secret {name}")
    if sum(len(text.rstrip("=")) * 3 // 4 for text in values) > _LARGEST_SECRET:
        raise DamagedError(f"Secret {name} has more than 1 MiB, which is the limit of Kubernetes")
    return own
