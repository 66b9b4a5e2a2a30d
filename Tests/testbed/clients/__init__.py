"""Clients of Holdfast and of the applications that it guards."""
