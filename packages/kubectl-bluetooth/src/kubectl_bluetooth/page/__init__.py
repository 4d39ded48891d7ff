"""The installation of the web page: where a phone reaches it, and what doctor says about it."""
