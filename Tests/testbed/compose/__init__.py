"""Private Docker engines, images that need no registry, and the Compose projects that run on them."""
