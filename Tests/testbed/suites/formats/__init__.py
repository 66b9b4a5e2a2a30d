"""What earlier releases stored must still list, restore and resume: deploy/dev/suite formats."""
