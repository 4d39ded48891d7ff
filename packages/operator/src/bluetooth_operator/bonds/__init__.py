"""Reads and writes bonds on this node's disk, restores them from Secrets, and encrypts them."""
