"""A program that replaces kubectl in the tests with a terminal. It lies beside `scenario.json`.

The scenario is a list of [a part of the call, the answer, the states of the request after it].
"""

from __future__ import annotations

import json
import os
import sys
from pathlib import Path

HOME = Path(sys.argv[0]).parent
CALL = " ".join(sys.argv[1:])


def main() -> None:
    with (HOME / "calls").open("a") as calls:
        print(CALL, file=calls)
    events = os.fdopen(os.open(HOME / "events", os.O_RDWR), "r+b", buffering=0)
    if "--watch" in sys.argv:
        while True:
            sys.stdout.buffer.write(events.read(4096))
            sys.stdout.buffer.flush()
    scenario = json.loads((HOME / "scenario.json").read_text())
    matches = [found for part, *found in scenario if part in CALL]
    if not matches:
        sys.exit(1)
    answer, states = matches[0]
    print(json.dumps(answer))
    for state in states:
        event = {"type": "MODIFIED", "object": state}
        events.write(json.dumps(event).encode() + b"\n")


main()
