"""Makes the changes that a plan lists, in the API server, bluetoothd, the relay and on disk.

The package also answers the kubelet's calls and renews the node's Lease. Each component retries on
its own, so a failure in one component does not stop the others.
"""
