"""The command `kubectl bluetooth doctor`, with one module of checks for each subject."""
