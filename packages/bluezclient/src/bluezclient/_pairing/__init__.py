"""Pair and unpair devices: the pairing window, discovery, the agent, and the pairing attempts."""
