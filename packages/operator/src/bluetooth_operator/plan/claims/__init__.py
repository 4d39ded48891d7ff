"""Decisions for claims: the ResourceSlice, the desired state of the relay, and evictions."""
