"""Record the interfaces and stored formats of a release, so that tests can check later code.

docs/contributing/compatibility.md describes the promises, and tests/releases contains the records.
"""
