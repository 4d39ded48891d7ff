"""Says of one paired device whether it works, who may read it, and in which game it plays."""
