"""deploy/bench: the benchmarks."""
