"""Tells `use`, doctor, `list` and the page whether a program has its controllers.

`steps.diagnose` follows the way from a controller to the process. The other modules describe the
objects that it looks at, or check one part of that way. All functions are pure.
"""
