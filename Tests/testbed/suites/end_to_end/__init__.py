"""deploy/end-to-end: scenarios with one controller."""
