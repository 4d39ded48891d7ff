from uinputrelay._aliases import moved

moved(
    __name__,
    "uinputrelay.mirrors._keyboard",
    "uinputrelay.Engine, which creates mirrors and forwards events to them",
)
