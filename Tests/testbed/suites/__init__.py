"""One package for each test suite."""
