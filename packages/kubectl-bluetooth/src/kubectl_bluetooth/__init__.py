"""A kubectl plugin that pairs Bluetooth controllers with a cluster and shows the paired ones."""

__version__ = "0.4.0"
