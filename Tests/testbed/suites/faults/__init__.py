"""deploy/dev/suite faults: every component fails in every way, at rest and during each step of a planned move."""
