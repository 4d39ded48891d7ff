"""Decisions about each radio: its Adapter object, its conditions, and when to reset it."""
