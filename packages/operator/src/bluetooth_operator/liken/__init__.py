"""All for liken's Go operator, which has the same kinds and names: docs/start/migrating.md."""
