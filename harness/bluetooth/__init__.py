"""The real bluetoothd with emulated radios and controllers, in the virtual machine."""
