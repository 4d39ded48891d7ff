"""The printer example prepares only its own pools, and spares the API server."""

import asyncio
import json
import runpy
from pathlib import Path
from unittest.mock import AsyncMock

import pytest
from draplugin import Allocation, Claim, Refused

EXAMPLE = Path(__file__).parents[1] / "examples" / "printer-driver" / "printer_driver.py"


async def test_a_printer_of_an_outdated_pool_is_refused(tmp_path):
    example = runpy.run_path(str(EXAMPLE))
    file = tmp_path / "printers.json"
    file.write_text(json.dumps({"lobby": {"address": "printer.example.com:9100"}}))

    def prepare(pool):
        allocation = Allocation("letters", example["DRIVER"], pool, "lobby", admin_access=True)
        return example["Addresses"](file).prepare(Claim("games", "c", "uid", (allocation,)))

    assert [prepared.device for prepared in await prepare("lobby")] == ["lobby"]
    with pytest.raises(Refused, match="the pool hall is outdated"):
        await prepare("hall")


@pytest.mark.looptime
@pytest.mark.parametrize(("header", "lists"), [("", 0), ("left by an earlier claim", 1)])
async def test_the_publisher_lists_the_claims_only_before_a_change(header, lists):
    example = runpy.run_path(str(EXAMPLE))
    api, claims, printer = AsyncMock(), AsyncMock(items={}), AsyncMock()
    api.list.return_value = []
    printer.send.side_effect = [header, *[""] * 20, asyncio.CancelledError]
    with pytest.raises(asyncio.CancelledError):
        await example["keep_header"](api, claims, "lobby", printer)
    assert api.list.await_count == lists
