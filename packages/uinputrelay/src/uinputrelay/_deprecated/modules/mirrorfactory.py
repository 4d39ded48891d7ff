from uinputrelay._aliases import moved

moved(
    __name__,
    "uinputrelay.engine._factory",
    "uinputrelay.Engine, which creates mirrors and forwards events to them",
)
