"""Programs that build and publish the product: images, manifests, manual and releases."""
