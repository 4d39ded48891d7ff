"""Decisions that depend on whether a pod uses a device: connecting it, and interrupting it."""
