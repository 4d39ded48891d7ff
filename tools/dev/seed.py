"""Choose the seed for the random choices of the tests. harness/seeds.py applies it."""

from __future__ import annotations

import os
import secrets

from .steps import fail, log

VARIABLE = "TEST_SEED"
DEFAULT = "0"
_NEW = "new"
# The variable PYTHONHASHSEED accepts only smaller numbers.
_LIMIT = 2**32


def choose() -> None:
    """Set the seed for all processes of this test run, and print it unless it is the default."""
    seed = os.environ.get(VARIABLE) or DEFAULT
    if seed == _NEW:
        seed = str(1 + secrets.randbelow(_LIMIT - 1))
    if not seed.isdecimal() or int(seed) >= _LIMIT:
        fail(f'{VARIABLE} is "{seed}". Set it to "{_NEW}", or to a number below {_LIMIT}.')
    if seed != DEFAULT:
        log(f"to repeat the random choices of this run, set {VARIABLE}={seed}")
    os.environ[VARIABLE] = seed
    # The order of a set of strings depends on their hashes, which otherwise differ in each process.
    os.environ["PYTHONHASHSEED"] = seed
