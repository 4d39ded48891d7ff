"""The kernel's input interface: ioctls, the state of a node, and the rest positions of axes."""
