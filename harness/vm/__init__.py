"""A virtual machine with a real kernel, and the pytest plugin that runs tests in it."""

import os

IN_GUEST = os.environ.get("LAB_GUEST") == "1"
