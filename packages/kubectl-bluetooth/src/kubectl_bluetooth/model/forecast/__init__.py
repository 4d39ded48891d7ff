"""Predicts which controllers a program gets at its next start, and what is in its way."""
