"""Builds bluetoothd's main.conf and input.conf from the defaults and the user's ConfigMap."""
