"""Answers the kubelet: prepares claims, and reports the health of their controllers."""
