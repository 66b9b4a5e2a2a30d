"""deploy/habits: the same lifecycle in many environment variants."""
