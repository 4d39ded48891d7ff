"""The plugin `kubectl bluetooth`, which manages the Bluetooth controllers of a cluster.

Its commands pair, list, test and unpair devices, give them to workloads, back up and import their
keys, manage the logins of the web page, and diagnose problems.
"""

__version__ = "0.8.0"
