"""Record what a release offers and stores, so that tests can hold later code to it.

docs/contributing/compatibility.md describes the promises, and tests/releases has the records.
"""
