from bluezclient._aliases import moved

moved(__name__, "bluezclient._connection.links", "bluezclient.State.link")
