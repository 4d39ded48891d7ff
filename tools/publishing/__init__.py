"""Build and upload what one tag releases. docs/release.md describes a release."""
