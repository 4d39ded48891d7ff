"""`kubectl bluetooth pair`: the command, its questions, and what it draws."""
