"""Decisions about each paired controller: when to connect, disconnect, block or unpair it."""
