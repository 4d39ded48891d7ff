"""Convert a ResourceClaim from the API server to the Claim that a driver gets."""

from ._claims import from_object

__all__ = ["from_object"]
