from uinputrelay._aliases import moved

moved(
    __name__,
    "uinputrelay.inputs._discovery",
    "uinputrelay.model.INPUT_MAJOR for the major number of input nodes",
)
