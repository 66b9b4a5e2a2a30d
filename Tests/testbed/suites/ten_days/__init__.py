"""Ten days of scheduled backups on a moved clock: deploy/ten-days."""
