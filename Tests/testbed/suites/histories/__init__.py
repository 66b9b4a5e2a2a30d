"""The property test of restores, on seeded backup histories: deploy/dev/suite histories."""
