"""Keep all descriptors while the relay restarts or is replaced. This package imports little."""
