from uinputrelay._aliases import moved

moved(__name__, "uinputrelay.inputs._snapshots", "uinputrelay.NodeState.snapshot")
