"""The arguments that PoolPublisher refuses; tests/api/test_pools.py has a real API server."""

import pytest
from draplugin import SlicePublisher
from draplugin.driver.slices import DevicePool, PoolPublisher
from draplugin.kube import PODS

from .builders import DRIVER

CENTRAL = {"owner": "central"}
EVERYWHERE = {"all_nodes": True}


@pytest.mark.parametrize(
    ("publisher", "name", "pool", "message"),
    [
        ({}, "a", {}, "pass node"),
        ({"owner": "a,b"}, "a", EVERYWHERE, "the owner 'a,b'"),
        ({**CENTRAL, "deleted_with": (PODS, "p")}, "a", EVERYWHERE, "cluster-scoped"),
        (CENTRAL, "a", {}, "needs one of node"),
        (CENTRAL, "a", {"node": "n", **EVERYWHERE}, "only one of"),
        (CENTRAL, "a", {"node": ""}, "the node ''"),
        (CENTRAL, "a", {"node_selector": {}}, "use all_nodes"),
        (CENTRAL, "a", {"node_selector": {"a b": "1"}}, "the label 'a b'"),
        (CENTRAL, "a", {"node_selector": {"floor": 2}}, "2 must be a string"),
        (CENTRAL, "a/Hub", EVERYWHERE, "the pool name 'Hub'"),
        (CENTRAL, "a", {"prefix": "a/b", **EVERYWHERE}, "the slice name 'a/b'"),
        (CENTRAL, "a", {"counters": {"gpu": {}}, **EVERYWHERE}, "counter set gpu"),
        ({"node": "n"}, "a", EVERYWHERE, "an owner and no node"),
        ({"node": "n"}, "a", {"node": "other"}, "an owner and no node"),
    ],
)
def test_wrong_arguments_are_refused_at_once(publisher, name, pool, message):
    with pytest.raises(ValueError, match=message):
        PoolPublisher(None, DRIVER, **publisher).set_pools({name: DevicePool([], **pool)})


def test_a_refused_call_changes_no_pool():
    publisher = PoolPublisher(None, DRIVER, node="n")
    publisher.set_pools({"a": DevicePool([])})
    with pytest.raises(ValueError, match="pool name"):
        publisher.set_pools({"b": DevicePool([]), "C": DevicePool([])})
    assert list(publisher.publications) == ["a"]


def test_an_empty_node_does_not_mean_all_nodes():
    with pytest.raises(ValueError, match="node is empty"):
        SlicePublisher(None, DRIVER, "")
