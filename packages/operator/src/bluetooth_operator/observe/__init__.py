"""Reads the state of bluetoothd, the kernel, the relay and the API server into one World.

A World is the value that contains everything that the operator has observed at one instant. This
package decides no action, and each of its sources may be unavailable.
"""
