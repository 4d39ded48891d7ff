from bluezclient._aliases import moved

moved(
    __name__,
    "bluezclient._connection.live_state",
    "bluezclient.Client.state, bluezclient.Client.subscribe and bluezclient.Client.until",
)
