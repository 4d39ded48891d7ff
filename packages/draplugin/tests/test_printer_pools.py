"""The printer example prepares a printer only from the pool that it publishes."""

import json
import runpy
from pathlib import Path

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
