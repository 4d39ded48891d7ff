"""Keep all descriptors open while the relay restarts or is replaced.

These modules import as little as possible, so that the relay's parent process stays small.
"""
