"""Processes, command results, waiting, and the scenario runner."""
