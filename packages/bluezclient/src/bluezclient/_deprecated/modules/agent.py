from bluezclient._aliases import moved

moved(
    __name__,
    "bluezclient._pairing.agent",
    "bluezclient.Client.pairing_agent, bluezclient.Capability, bluezclient.Prompt and "
    "bluezclient.PromptKind",
)
