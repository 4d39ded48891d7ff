"""A node as a user has it: Debian stable with systemd, its own Bluetooth service and Docker."""
