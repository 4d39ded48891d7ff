"""Run the command `draplugin` with `python -m draplugin`."""

import sys

from draplugin._cli import main

sys.exit(main())
