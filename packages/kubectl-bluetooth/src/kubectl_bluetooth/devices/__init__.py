"""The commands for paired devices: list, watch, claim, rename, block, disconnect and unpair."""
