"""Builds claims and their templates, and reads from a template what the user has selected."""
