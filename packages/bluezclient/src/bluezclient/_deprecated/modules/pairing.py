from bluezclient._aliases import moved

moved(
    __name__,
    "bluezclient._deprecated.pairing",
    "bluezclient.Client.pairing_window, bluezclient.PairingWindow, bluezclient.Capability, "
    "bluezclient.Prompt, bluezclient.PromptKind and bluezclient.SeenDevice",
)
