"""Reads and changes the cluster through kubectl, for several commands."""
