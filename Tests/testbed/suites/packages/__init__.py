"""deploy/package.d/test: the packages and the images."""
