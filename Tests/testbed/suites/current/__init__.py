"""deploy/dev/suite current: the real programs with current versions of the software that they drive."""
