"""The code of `./dev`. It runs before anything is installed, so it uses only the stdlib."""
