"""The keys with which a user of `./dev demo -- --keep` operates the emulated controllers."""

from __future__ import annotations

from collections.abc import AsyncIterator, Awaitable, Callable

from harness.bluetooth.controllers import Controller, ControllerError

TESTS = "t"
QUIT = "q"
SELECT = {"g": "dualsense", "r": "remote"}
BUTTONS = {
    "dualsense": {"1": "BTN_SOUTH", "2": "BTN_EAST", "3": "BTN_WEST", "4": "BTN_NORTH"},
    "remote": {"1": "KEY_ENTER", "2": "KEY_UP", "3": "KEY_DOWN", "4": "KEY_PLAYPAUSE"},
}
HELP = f"""\
g, r    select the gamepad or the remote; the other one turns itself off
p       put it into pairing mode, for "kubectl bluetooth pair"
1 to 4  press a button: {", ".join(BUTTONS["dualsense"].values())}
        or {", ".join(BUTTONS["remote"].values())}
s, w    let it sleep, or wake it
{TESTS}       remove the product from the machine, and run tests in it
{QUIT}       quit"""


class Controls:
    """The selected controller. `start` creates another one when it is selected for the first time."""

    def __init__(
        self, name: str, controller: Controller, start: Callable[[str], Awaitable[Controller]]
    ) -> None:
        self._name = name
        self._controllers = {name: controller}
        self._start = start

    async def follow(self, keys: AsyncIterator[str]) -> None:
        """Act on each key, and print the result."""
        async for key in keys:
            if not key.isspace():
                print(await self.handle(key), flush=True)

    async def handle(self, key: str) -> str:
        """Act on one key, and return what happened."""
        try:
            done = await self._act(key)
        except ControllerError as error:
            return f'{error}\nPress "p" to pair the controller, or "w" to wake it.'
        controller = self._controllers[self._name]
        return f"{self._name} {controller.address}: {done}" if done else HELP

    async def _act(self, key: str) -> str:
        controller = self._controllers[self._name]
        if key in SELECT:
            return await self._select(SELECT[key])
        if button := BUTTONS[self._name].get(key):
            if not controller.usable:
                return 'not connected. Press "p" to pair it, or "w" to wake it.'
            await controller.tap(button)
            return f"{button} pressed and released"
        match key:
            case "p":
                # A controller ends its connection before it enters pairing mode.
                await controller.sleep()
                await controller.wait_connected(False)
                await controller.advertise()
                return "in pairing mode"
            case "s":
                await controller.sleep()
                return "asleep"
            case "w":
                if not controller.connected:
                    await controller.wake()
                return "awake"
        return ""

    async def _select(self, name: str) -> str:
        if name != self._name:
            await self._controllers[self._name].sleep()
            if name not in self._controllers:
                self._controllers[name] = await self._start(name)
            self._name = name
        return "selected"
