"""Code that the kubectl plugin and the web page share, so that both describe an object alike.

These modules import only each other and the standard library. They are not an API for other
programs.
"""
