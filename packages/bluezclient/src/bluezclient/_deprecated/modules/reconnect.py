from bluezclient._aliases import moved

moved(
    __name__,
    "bluezclient._connection.reconnect",
    "bluezclient.Client.open, whose client reconnects by itself",
)
