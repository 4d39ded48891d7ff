"""Pure functions that derive actions and desired states from a `World`, the observed state.

There is one module for each subject. The functions never raise, and a malformed Kubernetes object
affects no other object.
"""
