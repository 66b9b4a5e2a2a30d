"""The commands of the guide's pages about Kubernetes, for tests that type them."""

from testbed.paths import DEPLOY
from testbed.suites.guide.shown import read
from testbed.support.programs import Failure

TUTORIAL: str = "start/kubernetes.md"
REFERENCE: str = "integrations/kubernetes.md"


def commands(page: str, heading: str) -> list[str]:
    """The commands of all sections whose heading has this prefix."""
    file = DEPLOY / "guide" / page
    lines = file.read_text().splitlines()
    found = [shown.line for shown in read(file) if not shown.is_mention
             and next(line for line in reversed(lines[:shown.number]) if line.startswith("#")).lstrip("# ").startswith(heading)]
    if not found:
        raise Failure(f"{page} has no commands under the heading {heading}")
    return found


def installation() -> list[str]:
    return [line for step in "1234" for line in commands(TUTORIAL, f"{step}. ")]


def runnable(line: str) -> str:
    """With the repository's chart."""
    return line.replace("/usr/share/holdfast/chart", str(DEPLOY / "chart"))
