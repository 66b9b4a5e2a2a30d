"""deploy/demo: a regional failure to watch."""
