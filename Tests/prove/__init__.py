"""deploy/dev/prove: selects and runs the parts of the release suite, and records their results."""
