"""The environment of the tests and the demo: a virtual machine, Bluetooth and a cluster.

"The lab" is the virtual machine with its emulated Bluetooth hardware, and "the guest" is the system
that runs in it. `harness.scenario` contains the steps that a user of the product takes.
"""
