from bluezclient._aliases import moved

moved(
    __name__,
    "bluezclient._pairing.pairing_window",
    "bluezclient.Client.pairing_window and bluezclient.PairingWindow",
)
