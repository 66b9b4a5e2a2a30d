"""deploy/lab: three controllers on etcd, in regions far from each other."""
