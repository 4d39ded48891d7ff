"""Controllers in programs: `kubectl bluetooth use`, and why a program lacks its controller."""
