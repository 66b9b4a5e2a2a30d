"""deploy/dev/suite incidents: whether the page and `holdfast status` lead out of an incident."""
