"""`kubectl bluetooth claim`, which prints a ResourceClaim or its template."""
