"""Planned moves to a standby whose configuration differs from the primary's."""
