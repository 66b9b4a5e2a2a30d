"""The procedures of deploy/guide/operations.md, under write load."""
