"""Everything for liken's Go operator, which has the same kinds and names: docs/migrating.md."""
