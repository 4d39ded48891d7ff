"""Build the product's container images without a daemon, from the same files as docker does."""
