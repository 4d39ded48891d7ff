from uinputrelay._aliases import moved

moved(__name__, "uinputrelay.mirrors._keyboard")
