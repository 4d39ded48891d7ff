"""`kubectl bluetooth migrate`, and all else that knows liken's Go operator."""
