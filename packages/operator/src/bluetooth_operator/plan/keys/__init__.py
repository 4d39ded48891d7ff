"""Decides which copy of a key is valid, and which bonds belong to the operator.

The module `which_key_wins` contains the decision table, and docs/how-it-works/keys.md explains it.
"""
