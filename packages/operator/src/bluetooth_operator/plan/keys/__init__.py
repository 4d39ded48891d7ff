"""All decisions about keys. `states` has the table, and docs/how-it-works/keys.md explains it."""
