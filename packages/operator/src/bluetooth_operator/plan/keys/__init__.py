"""All decisions about keys. `states` has the table, and docs/keys.md explains its cases."""
