"""Home Assistant's core with keyboard_remote alone. It prints its stored entries, and each key.

ENTRIES has those of an earlier pod. Without any, the keyboard of its dialog is added.
"""

import asyncio
import os
from pathlib import Path

from homeassistant import config_entries, core, loader  # type: ignore[import-not-found]
from homeassistant.helpers import (  # type: ignore[import-not-found]
    device_registry,
    entity_registry,
    frame,
    issue_registry,
)

DOMAIN = "keyboard_remote"
STORED = Path("/tmp/.storage/core.config_entries")


async def _main() -> None:
    hass = core.HomeAssistant(str(STORED.parents[1]))
    hass.config.skip_pip = True
    for module in (loader, frame, device_registry):
        module.async_setup(hass)
    entries = hass.config_entries = config_entries.ConfigEntries(hass, {})
    await entries.async_initialize()
    for registry in (device_registry, entity_registry, issue_registry):
        await registry.async_load(hass)
    await hass.async_start()
    hass.bus.async_listen(f"{DOMAIN}_command_received", lambda e: print("key", e.data["key_code"]))
    for entry in entries.async_entries(DOMAIN):
        await entries.async_setup(entry.entry_id)
    if not entries.async_entries(DOMAIN):
        form = await entries.flow.async_init(DOMAIN, context={"source": "user"})
        (choice,) = form["data_schema"].schema.values()
        (path,) = (it["value"] for it in choice.config["options"] if "Keyboard" in it["label"])
        await entries.flow.async_configure(form["flow_id"], {"device_path": path})
    while not STORED.exists():  # noqa: ASYNC110
        await asyncio.sleep(1)
    print("stored", " ".join(STORED.read_text().split("\n")))
    await asyncio.Event().wait()


if "ENTRIES" in os.environ:
    STORED.parent.mkdir()
    STORED.write_text(os.environ["ENTRIES"])
asyncio.run(_main())
