"""Record the interface, the examples and the stored data, so that tests can check later code.

docs/contributing/compatibility.md describes the promises.
"""
