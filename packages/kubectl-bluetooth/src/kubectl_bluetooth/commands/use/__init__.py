"""`kubectl bluetooth use`, which gives controllers to a workload."""
