"""The page reads the same facts as the plugin, and only those that its settings need."""

import re
from unittest.mock import AsyncMock

import pytest
from bluetooth_web.facts import TAINT_RULES
from draplugin.kube import DEVICECLASSES

from .conftest import PAD
from .slices import put_node
from .test_play import KODI, PLAY, film, put_program, text_of  # noqa: F401 - film is a fixture

pytestmark = pytest.mark.usefixtures("film")
FACTS = {"ResourceSlice", "DeviceClass", "DeviceTaintRule", "Node"}
TAINT = {"key": "example.com/maintenance", "effect": "NoSchedule"}
RULE = {
    "metadata": {"name": "maintenance"},
    "spec": {"deviceSelector": {"driver": "bluetooth.liken.sh"}, "taint": TAINT},
}
ON_NODE = "It may not start on the computer"
OBSTACLES = {
    "a cordon": (lambda api: put_node(api, unschedulable=True), ON_NODE),
    "a label that the node lacks": (
        lambda api: put_program(api, "game", 0, status={}, labels_of_node={"gpu": "yes"}),
        ON_NODE,
    ),
    "a taint rule": (lambda api: api.put(TAINT_RULES, RULE), "The administrator keeps"),
    "no class": (lambda api: api.remove(DEVICECLASSES, "bluetooth-input"), "It cannot get its"),
}


@pytest.mark.parametrize(("change", "cause"), OBSTACLES.values(), ids=OBSTACLES)
async def test_play_closes_nothing_for_a_game_that_could_not_start(closed, api, change, cause):
    browser = await closed.open()
    assert "This closes kodi" in await text_of(browser, PLAY)
    change(api)
    await browser.post(PLAY, closes=KODI)
    assert api.writes == []
    assert re.search(f"cannot start now {cause}.*An administrator", await text_of(browser, PLAY))


async def test_a_label_of_the_node_lets_the_game_start(closed, api):
    put_node(api, labels={"gpu": "yes"})
    put_program(api, "game", 0, status={}, labels_of_node={"gpu": "yes"})
    assert re.search("This closes kodi(?!.*cannot check)", await text_of(await closed.open(), PLAY))


async def test_a_kind_that_the_cluster_lacks_counts_as_empty(closed, api):
    api.unserved = {"DeviceTaintRule"}
    page = await text_of(await closed.open(), PLAY)
    assert "This closes kodi" in page
    assert not re.search("cannot check|may not", page)


@pytest.mark.parametrize("kind", ["Node", "DeviceTaintRule"])
async def test_a_forbidden_read_is_stated_and_is_no_obstacle(closed, api, kind):
    api.forbidden = {kind}
    page = await text_of(await closed.open(), PLAY)
    assert re.search(f"but may not: {kind}\\..*This closes kodi.*cannot check", page)


@pytest.mark.parametrize("kind", ["ResourceSlice", "DeviceClass", "ResourceClaim"])
async def test_the_page_closes_nothing_until_it_may_read_enough(closed, api, kind):
    api.forbidden = {kind}
    browser = await closed.open()
    assert f"but may not: {kind}." in await text_of(browser, "/")
    assert ((await browser.post(PLAY, closes=KODI)).status, api.writes) == (404, [])
    api.forbidden = set()
    assert re.search("^(?!.*may not).*game Stopped", await text_of(browser, "/"))


@pytest.mark.parametrize(
    ("allowed", "kinds"),
    [
        ({"block", "unpair"}, set()),
        ({"restart"}, FACTS),
        ({"play"}, {*FACTS, "ResourceClaim"}),
    ],
)
async def test_each_action_reads_only_what_it_needs(closed, api, allowed, kinds):
    await text_of(await closed.open(allowed=frozenset(allowed)), f"/controllers/{PAD}")
    assert set(api.reads) & {*FACTS, "ResourceClaim", "Pod"} == kinds


async def test_claims_are_not_read_for_a_program_that_may_only_be_restarted(closed, api):
    api.may_patch = {""}
    assert "Used by kodi" in await text_of(await closed.open(), "/")
    assert "ResourceClaim" not in api.reads


@pytest.mark.parametrize(("version", "is_kept"), [((1, 36), True), ((1, 37), False)])
async def test_a_rule_without_a_selector_taints_only_before_1_37(closed, api, version, is_kept):
    api.server_version = AsyncMock(return_value=version)
    api.put(TAINT_RULES, RULE | {"spec": {"taint": TAINT}})
    assert ("The administrator keeps" in await text_of(await closed.open(), PLAY)) is is_kept
