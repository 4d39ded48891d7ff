"""List what manifests, selectors and dashboards refer to: fields, attributes, reasons, metrics."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from pathlib import Path
from typing import Any

import yaml
from bluetooth_operator import names
from bluetooth_operator.spelling import FLAGS
from bluezclient import Reason, classify
from draplugin import Device, PrometheusRecorder
from prometheus_client import CollectorRegistry

from .listing import Item


def crd_fields(repository: Path) -> Iterator[Item]:
    """Yield the fields of each CRD with their types and values, its short names and its columns."""
    for path in repository.glob("deploy/**/crds/*s.yaml"):
        spec = yaml.safe_load(path.read_text())["spec"]
        kind = spec["names"]["kind"]
        yield from (Item("short-name", kind, name) for name in spec["names"]["shortNames"])
        for version in spec["versions"]:
            yield Item("version", kind, version["name"])
            yield from (
                Item("column", kind, column["name"])
                for column in version["additionalPrinterColumns"]
            )
            yield from _fields(kind, version["schema"]["openAPIV3Schema"])


def _fields(path: str, schema: dict[str, Any]) -> Iterator[Item]:
    # A field without a type accepts values of any type, so record it with both of these types.
    types = [schema["type"]] if "type" in schema else ["integer", "object"]
    yield from (Item("field", path, type_) for type_ in types)
    yield from (Item("choice", path, value) for value in schema.get("enum", ()))
    for name, field in schema.get("properties", {}).items():
        yield from _fields(f"{path}.{name}", field)
    if "items" in schema:
        yield from _fields(f"{path}[]", schema["items"])


def attributes(devices: Iterable[Device]) -> Iterator[Item]:
    """Yield the name and type of each device attribute, and each majorClass and minorClass value.

    Together, the given devices have to carry every attribute that is not a flag.
    """
    published = {
        name: type(value) for device in devices for name, value in device.attributes.items()
    }
    for name, type_ in (published | dict.fromkeys(FLAGS, bool)).items():
        yield Item("attribute", name, type_.__name__)
    for class_word in range(0, 1 << 13, 4):
        unpacked = classify.class_of_device(class_word)
        words = {"majorClass": unpacked.major, "minorClass": unpacked.minor}
        yield from (Item("word", name, word) for name, word in words.items() if word)


def keys() -> Iterator[Item]:
    """Yield the keys of labels, annotations, taints and finalizers."""
    texts = (
        value for name, value in vars(names).items() if name.isupper() and isinstance(value, str)
    )
    return (Item("key", text) for text in texts if text.startswith(f"{names.GROUP}/"))


def reasons(of_operator: Iterable[str]) -> Iterator[Item]:
    """Yield the reasons of conditions."""
    return (Item("reason", str(reason)) for reason in (*of_operator, *Reason))


def draplugin_metrics() -> Iterator[Item]:
    """Yield the metrics that draplugin exports for every driver, with their labels."""
    registry = CollectorRegistry()
    PrometheusRecorder(names.DRIVER, registry)
    return _of_registry(registry)


def operator_metrics() -> Iterator[Item]:
    """Yield the operator's metrics with their labels.

    The metrics that describe the `World` have no value without a `World`, so they are read from the
    table `METRICS` and not from the registry.
    """
    from bluetooth_operator.config import Config
    from bluetooth_operator.metrics.collector import METRICS
    from bluetooth_operator.metrics.exporter import Metrics

    yield from _of_registry(Metrics(Config.bluetooth, liken=False).registry)
    for name, _, labels, _ in (*METRICS, ("bluetooth_stored_bonds", "", ("state",), None)):
        yield from _metric(name, labels)


def _of_registry(registry: CollectorRegistry) -> Iterator[Item]:
    for collector in registry._collector_to_names:
        if hasattr(collector, "_labelnames"):
            for family in collector.collect():
                name = family.name + ("_total" if family.type == "counter" else "")
                yield from _metric(name, collector._labelnames)


def _metric(name: str, labels: Iterable[str]) -> Iterator[Item]:
    yield Item("metric", name)
    yield from (Item("metric", name, label) for label in labels)
