"""What goes to a device: rumble and lights. Both are off unless the desired state asks for them."""
