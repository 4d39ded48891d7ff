"""bluetoothd's main.conf and input.conf: the defaults, and the lines of the user's ConfigMap."""
