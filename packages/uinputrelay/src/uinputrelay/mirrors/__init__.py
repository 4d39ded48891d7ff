"""Create mirrors, choose their numbers, and keep them from the console and programs of the host."""
