"""Parses the parameters of ResourceClaims, and decides and records which device files pods get."""
