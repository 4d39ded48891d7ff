"""Send rumble and lights to a device. Both are off unless the desired state asks for them."""
