"""Finds out whether a workload has received its controllers, and if not, why.

`checks.diagnose` follows the path from a controller to the process that reads it. The other modules
check one part of that path.
"""
