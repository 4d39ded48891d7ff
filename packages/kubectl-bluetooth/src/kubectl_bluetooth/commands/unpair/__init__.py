"""`kubectl bluetooth unpair`, which also restarts the workloads that had the device."""
