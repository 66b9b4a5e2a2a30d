"""Test clusters: hosts and services put together."""
