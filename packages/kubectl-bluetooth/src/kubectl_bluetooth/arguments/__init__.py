"""The parsers of the command line. They import no command, so that the plugin starts fast."""
