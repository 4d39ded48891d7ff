from bluezclient._aliases import moved

moved(__name__, "bluezclient._pairing.pairing_attempt", "bluezclient.PairingWindow.pair")
