"""Recognises which operator is installed, and whether the cluster protects its keys."""
