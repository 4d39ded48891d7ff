"""A cluster without processes, on the fake clock of looptime.

The operator runs whole, from `restore_in_pod` to its Kubernetes client. Only what is behind its
sockets is a model: the API server, bluetoothd, the relay and the kubelet.
"""

from .bluetoothd import Bluetoothd
from .node import NAMESPACE, PAD, RADIO, Node, connect_models
from .server import Server

__all__ = ["NAMESPACE", "PAD", "RADIO", "Bluetoothd", "Node", "Server", "connect_models"]
