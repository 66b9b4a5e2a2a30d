"""deploy/dev/suite variants: the same lifecycle in many environment variants."""
