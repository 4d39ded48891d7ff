"""A list is parsed one item at a time, with the result that `json.loads` would have."""

import json
import tracemalloc

import pytest
from draplugin.kube import SECRETS
from draplugin.kube._lists import parse_list, with_limited_depth

from .scripted import ScriptedServer, json_reply

PAGES = [
    {},
    {"items": None},
    {"items": []},
    {"items": [{"name": 'Zoë \U0001f3ae \u2026 "]},', "items": [1]}, {}], "metadata": {"é": "ü"}},
]


@pytest.mark.parametrize("style", [{}, {"indent": 2}, {"ensure_ascii": False}])
@pytest.mark.parametrize("page", PAGES)
def test_the_result_is_that_of_json(page, style):
    assert parse_list(json.dumps(page, **style).encode(), lambda item: item) == page


def test_a_page_that_is_cut_off_anywhere_is_an_error():
    data = json.dumps(PAGES[-1], ensure_ascii=False).encode()
    for length in range(len(data)):
        with pytest.raises(json.JSONDecodeError):
            parse_list(data[:length], lambda item: item)


async def test_ten_large_objects_are_not_in_memory_together():
    large = {"metadata": {"name": "a"}, "parameters": [{}] * 20_000}
    sizes = []

    def keep(item):
        sizes.append(tracemalloc.get_traced_memory()[0])
        return {"metadata": item["metadata"]}

    async with ScriptedServer() as server:
        server.on("GET", "/api/v1/secrets", json_reply({"items": [large] * 10}))
        tracemalloc.start()
        try:
            await server.api().list_with_version(SECRETS, keep=keep)
        finally:
            tracemalloc.stop()
    # One parsed object takes 1.4 MiB, and each copy of the page's text 0.8 MiB.
    assert len(sizes) == 10
    assert max(sizes) < 8 * 2**20


@pytest.mark.parametrize("levels", [99, 100, 5000])
def test_parameters_are_cut_where_python_could_not_parse_them(levels):
    text = '"]\\"["'
    deep = "[" * levels + text + "]" * levels
    parsed = json.loads(with_limited_depth(f'{{"opaque": {deep}, "b": [{text}]}}'.encode()))
    assert parsed["b"] == [']"[']
    assert parsed["opaque"] == json.loads("[" * 98 + '"nested too deeply"' + "]" * 98)


def test_parameters_of_a_usual_depth_stay_as_they_are():
    data = b'{"opaque": ' + b"[" * 98 + b'"[["' + b"]" * 98 + b"}"
    assert with_limited_depth(data) == data
