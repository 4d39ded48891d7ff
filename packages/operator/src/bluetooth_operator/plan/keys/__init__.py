"""Decides which copy of a key is valid, and which bonds belong to the operator.

The module `bond_states` contains the decision table, and explains it.
"""
