"""The procedures of deploy/guide/operate/maintenance.md, under write load."""
