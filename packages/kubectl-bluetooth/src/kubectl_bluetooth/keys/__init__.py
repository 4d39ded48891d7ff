"""The commands about the Secrets with keys: `backup`, `restore` and `adopt`."""
