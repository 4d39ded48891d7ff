from uinputrelay._aliases import moved

moved(
    __name__,
    "uinputrelay.engine._node",
    "uinputrelay.Engine, which creates mirrors and forwards events to them",
)
