"""The connection to bluetoothd, and the state that its signals keep up to date."""
