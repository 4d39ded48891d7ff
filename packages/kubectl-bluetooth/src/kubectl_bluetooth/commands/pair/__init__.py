"""`kubectl bluetooth pair`: the command, its questions, and its display in the terminal."""
