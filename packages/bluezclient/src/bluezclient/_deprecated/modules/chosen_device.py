from bluezclient._aliases import moved

moved(__name__, "bluezclient._pairing.chosen_device", "bluezclient.PairingWindow.find")
