"""The node in the lab's guest: its kubelet, containerd and images."""
