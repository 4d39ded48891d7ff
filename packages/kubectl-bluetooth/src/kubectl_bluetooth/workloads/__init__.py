"""`kubectl bluetooth use` and `claim --preset`, which give controllers to a workload."""
