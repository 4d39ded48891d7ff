"""The commands for the Secrets that store keys: `backup`, `restore`, `adopt` and `import`."""
