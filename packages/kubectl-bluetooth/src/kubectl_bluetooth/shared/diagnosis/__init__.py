"""Finds out whether a workload has received its Bluetooth controllers, and if not, why.

The commands `use`, `doctor` and `list` and the web page all use this package.
`checks.diagnose` follows the path from a controller to the process that reads it. The
other modules describe the objects that it examines, or check one part of that path. All functions
are pure.
"""
