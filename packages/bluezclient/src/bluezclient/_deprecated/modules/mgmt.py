from bluezclient._aliases import moved

moved(
    __name__,
    "bluezclient._connection.mgmt",
    "bluezclient.State.link, which says why a connection has ended",
)
