from uinputrelay._aliases import moved

moved(
    __name__,
    "uinputrelay.engine._wakepress",
    "uinputrelay.DesiredPeripheral.awake, whose change causes a wake press",
)
