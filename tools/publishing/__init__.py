"""Build and upload what one tag releases. docs/contributing/release.md describes a release."""
