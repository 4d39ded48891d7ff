"""The Kubernetes objects that the operator reads and writes, as frozen dataclasses.

Objects from the API server are parsed in this package only. Everywhere else they have the opaque
type `RawObject`, so that mypy reports any direct access.
"""
