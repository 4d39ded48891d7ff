from uinputrelay._aliases import moved

moved(__name__, "uinputrelay.mirrors._udevrule", 'the command "uinputrelay serve --udev-rule"')
