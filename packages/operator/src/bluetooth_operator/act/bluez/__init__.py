"""Calls to bluetoothd, and changes to its storage directory."""
