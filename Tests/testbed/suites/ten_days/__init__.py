"""Ten days of scheduled backups on a moved clock: deploy/dev/suite ten-days."""
