"""The life cycle of a PairingRequest, from the opening of its window to its deletion."""
