"""A real Kubernetes cluster for tests: the control plane on the host, the node in a guest."""
