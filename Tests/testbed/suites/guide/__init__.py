"""deploy/dev/suite commands: the commands that README.md and the guide show."""
