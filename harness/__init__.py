"""What the tests and the demo run on: a virtual machine, Bluetooth, a cluster and the scenario."""
