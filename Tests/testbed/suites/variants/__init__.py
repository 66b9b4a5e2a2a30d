"""deploy/variants: the same lifecycle in many environment variants."""
