"""A filtered hidraw device for Sony's gamepads, which stays while the gamepad sleeps."""
