from uinputrelay._aliases import moved

moved(
    __name__,
    "uinputrelay.forwarding._deadzones",
    "uinputrelay.Axis.flat, which sets a dead zone of a mirror",
)
