from uinputrelay._aliases import moved

moved(
    __name__,
    "uinputrelay.mirrors._uinput",
    "uinputrelay.Engine, which creates mirrors and forwards events to them",
)
