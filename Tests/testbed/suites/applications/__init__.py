"""deploy/dev/suite applications: Gitea and Django under write load."""
