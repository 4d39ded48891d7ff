"""Shows the prompts of the pairing agent on the terminal and reads the answers.

Lines are read in the event loop and not by `input()` in a thread. A thread cannot be cancelled, so
the command would still wait for Enter after the pairing has ended or after Ctrl-C.
"""

from __future__ import annotations

import asyncio
import sys

from rich.live import Live

from bluezclient._cli.output import Output
from bluezclient._pairing.agent import Prompt, PromptKind


class TerminalPrompts:
    """Answers the prompts of one pairing window.

    Codes that the user must type on the device are always shown. Prompts that need an answer are
    rejected if standard input is not a terminal. `live` is the table on the terminal, which is
    stopped while `asking` is true.
    """

    def __init__(self, output: Output) -> None:
        self._output = output
        self._shown = ""
        self.asking = False
        self.live: Live | None = None

    async def answer(self, prompt: Prompt) -> bool | str | None:
        """Return the answer to a prompt; this is the `on_prompt` of `Client.pairing_window`."""
        match prompt.kind:
            case PromptKind.SHOW_PASSKEY | PromptKind.SHOW_PIN:
                self._show(prompt)
                return None
            case PromptKind.CONFIRM:
                question = f"does {prompt.address} show {prompt.code}? [y/N] "
                return (await self._ask(prompt, question)).lower() in ("y", "yes")
            case _:
                return await self._ask(prompt, f"code for {prompt.address}: ") or None

    def _show(self, prompt: Prompt) -> None:
        # bluetoothd repeats the prompt for every digit typed; the user needs to see it once.
        if self._output.json or prompt.code != self._shown:
            self._shown = prompt.code
            self._output.say(f"type {prompt.code} on {prompt.address}", prompt=prompt)

    async def _ask(self, prompt: Prompt, question: str) -> str:
        """Read one line from the terminal; "" if standard input is not a terminal."""
        if self._output.json:
            self._output.say("", prompt=prompt)
        if not sys.stdin.isatty():
            sys.stderr.write(f"{question}rejected: standard input is not a terminal\n")
            return ""
        self.asking = True
        if self.live is not None:
            self.live.stop()
        try:
            return await read_line(question)
        finally:
            self.asking = False
            if self.live is not None:
                self.live.start()


async def read_line(question: str) -> str:
    """Print the question and read one line from standard input; "" at end of file."""
    loop = asyncio.get_running_loop()
    line: asyncio.Future[str] = loop.create_future()

    def read() -> None:
        loop.remove_reader(sys.stdin)
        line.set_result(sys.stdin.readline())

    sys.stderr.write(question)
    sys.stderr.flush()
    loop.add_reader(sys.stdin, read)
    try:
        return (await line).strip()
    finally:
        loop.remove_reader(sys.stdin)
