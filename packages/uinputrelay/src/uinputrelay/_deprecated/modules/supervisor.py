from uinputrelay._aliases import moved

moved(
    __name__,
    "uinputrelay.handover._supervisor",
    'the command "uinputrelay serve", which restarts the relay',
)
