"""Decides when to save, load and remove keys, from the states that `plan.keys` derives."""
