"""Run the command ``inputid`` as ``python -m inputid``."""

from __future__ import annotations

import sys

from ._cli import main

sys.exit(main())
