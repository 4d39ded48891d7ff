"""Reads the state of bluetoothd, the kernel, the relay and the API server into one World.

This package decides no action, and each of its sources may be unavailable.
"""
