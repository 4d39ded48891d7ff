"""The installation of the web page: its address and its certificate."""
