"""The objects that the plugin and the web page read, as typed values: ours and those of Kubernetes.

Each `parse` takes JSON as the API server returns it, and accepts that any field is missing, because
the operator can be older or newer than these programs. Some values have the field `raw`, which
keeps that JSON, for code that writes a patch or prints an object.
"""
