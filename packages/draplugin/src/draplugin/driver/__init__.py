"""The framework for drivers: the kubelet plugin, claims, CDI files and ResourceSlices.

The package `draplugin` exports the names that drivers need.
"""

__all__: list[str] = []
