"""Counts the bonds that were restored from Secrets to this node's disk.

The count compares the Secrets with the files from which bluetoothd loads the bonds. So it includes
the bonds that an earlier process has restored.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Iterator
from pathlib import Path

from bluezclient.storage import read_bond
from prometheus_client.core import GaugeMetricFamily, Metric
from prometheus_client.registry import Collector

from ..kinds.bond_secret import StoredBond
from ..plan.radio_ownership import local_radios
from ..world import World


class BondCollector(Collector):
    """A Prometheus collector that counts the stored bonds that are usable on this node's disk.

    It reads the files at each scrape. `latest` returns the latest World, and `root` is bluetoothd's
    storage directory.
    """

    def __init__(self, latest: Callable[[], World | None], root: Path) -> None:
        self._latest = latest
        self._root = root

    def collect(self) -> Iterator[Metric]:
        """Yield a gauge that counts the bonds in Secrets by whether they are usable on this disk.

        A bond counts as "restored" if its files on this node are usable, and otherwise as
        "refused". Only the radios that the operator uses now count. The gauge has no samples until
        the Secrets have been listed.
        """
        metric = GaugeMetricFamily(
            "bluetooth_stored_bonds",
            "Bonds in Secrets: restored to the disk of this node, or refused",
            labels=["state"],
        )
        world = self._latest()
        if world is not None and world.cluster is not None:
            # The bonds of an unplugged radio are not counted. They are restored when it returns, at
            # the latest.
            bonds = (
                bond for bond in world.cluster.bonds.values() if bond.adapter in local_radios(world)
            )
            states = Counter(map(self._is_restored, bonds))
            metric.add_metric(["restored"], states[True])
            metric.add_metric(["refused"], states[False])
        yield metric

    def _is_restored(self, stored: StoredBond) -> bool:
        bond = read_bond(self._root, stored.adapter, stored.device)
        return bond is not None and bond.usable
