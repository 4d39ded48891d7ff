from uinputrelay._aliases import moved

moved(
    __name__,
    "uinputrelay.mirrors._numbers",
    "uinputrelay.model.MirrorId and uinputrelay.model.INPUT_MAJOR",
)
