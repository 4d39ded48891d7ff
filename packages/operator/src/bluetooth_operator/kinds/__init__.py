"""The Kubernetes objects that the operator reads and writes, as frozen dataclasses.

This package parses the objects from the API server, so that no plan reads their JSON. The parsers
take the opaque type `RawObject`, for which mypy reports any direct access. Code that calls the API
server or encrypts a Secret still reads single members of the JSON, such as a resource version.
"""
