"""Copy events from an input node to its mirror."""
