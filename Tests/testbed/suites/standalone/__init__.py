"""`holdfast` by itself, without a cluster: `deploy/end-to-end --standalone`."""
