from uinputrelay._aliases import moved

moved(
    __name__,
    "uinputrelay.forwarding._thread",
    "uinputrelay.Engine, which creates mirrors and forwards events to them",
)
