"""Decides which devices the ResourceSlice offers, what input pods get, and when to evict pods."""
