"""deploy/applications: Gitea and Django under write load."""
