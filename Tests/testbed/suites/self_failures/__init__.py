"""Faults of Holdfast's own parts, while the application and its database are healthy."""
