"""Run the programs of images without a container runtime."""
