"""What the plugin and the web page share, so that both say the same about an object.

These modules import only each other and Python's own. They are no API for other programs.
"""
