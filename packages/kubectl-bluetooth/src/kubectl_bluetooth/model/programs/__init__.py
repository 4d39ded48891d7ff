"""Describes a workload with its pods and claims, the tool that manages it, and its restarts."""
