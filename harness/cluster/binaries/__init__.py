"""Get the programs of Kubernetes: download, unpack or compile them."""
