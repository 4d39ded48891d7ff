"""Pure code that describes the cluster. It is all that the web page may import from the plugin.

These modules import only each other and the standard library. They are not an API for other
programs.
"""
