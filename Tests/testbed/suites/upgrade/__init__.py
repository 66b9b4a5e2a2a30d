"""The upgrade from the previous release by deploy/guide/operate/upgrading.md, under write load."""
