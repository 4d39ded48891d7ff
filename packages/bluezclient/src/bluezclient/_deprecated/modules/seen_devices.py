from bluezclient._aliases import moved

moved(
    __name__,
    "bluezclient._pairing.seen_devices",
    "bluezclient.PairingWindow.seen and bluezclient.SeenDevice",
)
