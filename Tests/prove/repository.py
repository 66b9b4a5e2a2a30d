"""The Git repository under test."""

import functools
import subprocess
from pathlib import Path

ROOT: Path = Path(__file__).parents[2]


class UsageError(Exception):
    """Nothing can run. The message names the cause and the fix."""


def git(*arguments: str, directory: Path = ROOT) -> str:
    done = subprocess.run(["git", "-C", str(directory), *arguments], capture_output=True, text=True, check=False)
    if done.returncode != 0:
        raise UsageError(f"git {' '.join(arguments)} failed in {directory}: {done.stderr.strip()}")
    return done.stdout.rstrip("\n")


@functools.cache
def files(*options: str) -> list[str]:
    return git("ls-files", "-z", "--exclude-standard", *options).split("\0")[:-1]


@functools.cache
def present() -> frozenset[str]:
    return frozenset(files("--cached", "--others"))


@functools.cache
def changes_since(revision: str) -> list[str] | None:
    """The paths in which the working tree differs from a commit; None if this clone does not have that commit."""
    try:
        changed = git("diff", "--name-only", "--no-renames", "-z", "--end-of-options", revision, "--")
    except UsageError:
        return None
    return changed.split("\0")[:-1] + files("--others")
