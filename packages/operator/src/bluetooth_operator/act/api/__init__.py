"""Writes to the API server: objects, events, the ResourceSlice and the Leases."""
