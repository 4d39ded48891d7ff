"""The commands for paired devices: list, watch, claim, rename, block and unpair."""
