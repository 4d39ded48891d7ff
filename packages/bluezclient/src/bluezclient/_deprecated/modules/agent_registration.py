from bluezclient._aliases import moved

moved(
    __name__,
    "bluezclient._pairing.agent_registration",
    "bluezclient.Client.pairing_agent and bluezclient.AgentRegistration",
)
