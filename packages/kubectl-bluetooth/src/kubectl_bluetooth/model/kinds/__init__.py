"""The objects of Kubernetes that the plugin and the web page read, as typed values.

Each `parse` takes JSON as the API server returns it, and accepts that any field is missing. Some
values have the field `raw`, which keeps that JSON, for code that writes a patch or prints
an object.
"""
