"""Pair and unpair: the window, its discovery, the agent, and one attempt with one device."""
