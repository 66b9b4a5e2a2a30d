"""Paths in the repository."""

from pathlib import Path

TESTBED = Path(__file__).parent
ROOT = TESTBED.parents[1]
DEPLOY = ROOT / "deploy"
BUILD = ROOT / ".build"
