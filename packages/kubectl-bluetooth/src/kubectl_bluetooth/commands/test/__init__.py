"""`kubectl bluetooth test`: try a controller in a pod, and report the results."""
