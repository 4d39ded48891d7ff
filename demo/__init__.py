"""`./dev demo`: the product on real components, step by step."""
