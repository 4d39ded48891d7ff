"""Write the files with which the tests check the promises to users."""

from __future__ import annotations

import argparse
import sys
from pathlib import Path

from bluetooth_operator import __version__

from tools import program

from . import examples, layers, listing, samples
from .offer import offer

ROOT = Path(__file__).parents[2]


def main() -> int:
    """Write what the argument names. Return 1 if that would change the record of a release."""
    parser = argparse.ArgumentParser(prog="python -m tools.compatibility", description=__doc__)
    parser.add_argument("what", choices=("interface", "samples", "examples"))
    what = parser.parse_args().what
    if what == "interface":
        listing.FILE.write_text(listing.text(offer(ROOT)))
    elif layers.order(__version__) <= layers.order(examples.previous_release()):
        advice = "Increase the operator's __version__ first."
        print(f"Version {__version__} is recorded, so its {what} stay. {advice}", file=sys.stderr)
        return 1
    elif what == "samples":
        for name in layers.store(samples.written(), __version__):
            print(f"tests/stored/{__version__}/{name}")
    else:
        examples.record(ROOT, __version__)
    return 0


if __name__ == "__main__":
    program.run(main)
