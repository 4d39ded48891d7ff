"""The commands of the plugin, one module or folder each. They do not import each other."""
