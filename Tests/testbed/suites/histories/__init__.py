"""The property test of restores, on seeded backup histories: deploy/histories."""
