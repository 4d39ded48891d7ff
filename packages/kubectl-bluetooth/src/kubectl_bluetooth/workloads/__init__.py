"""The commands `use` and `claim --preset`, which give controllers to a workload."""
