"""The rules of the conformance suite for drivers that change their hardware."""
