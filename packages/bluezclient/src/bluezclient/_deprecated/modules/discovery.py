from bluezclient._aliases import moved

moved(__name__, "bluezclient._pairing.discovery", "bluezclient.Client.discovering")
