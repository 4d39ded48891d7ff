"""Performs the operator's writes to the API server: objects, events, ResourceSlices and Leases."""
