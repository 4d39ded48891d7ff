"""Create mirrors, choose their numbers, and hide them from the host's console and programs."""
