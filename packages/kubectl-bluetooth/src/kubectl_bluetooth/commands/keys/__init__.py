"""The commands `backup`, `restore`, `adopt` and `import`, for the Bluetooth keys in Secrets."""
