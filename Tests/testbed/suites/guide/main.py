"""Tests the commands that README.md and the guide show.

  deploy/dev/suite commands                          checks that their arguments parse (about a minute)
  deploy/dev/suite commands --run [TEXT]             runs them as a reader would, in an isolated lab; with TEXT, only those containing it
  deploy/dev/suite commands --except TEXT …          leaves out those containing it
  deploy/dev/suite commands --binaries DIRECTORY …   uses prebuilt binaries
"""

import argparse
import sys
import tempfile
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from testbed.suites.guide.run import Reader
from testbed.suites.guide.shown import OWN, Shown, commands
from testbed.suites.guide.ways import OTHERS
from testbed.suites.guide.words import Programs
from testbed.support.programs import NEEDS_PROGRAMS, Failure


def compare(shown: list[Shown], programs: Programs) -> list[str]:
    """The commands that the programs reject, each with the error."""

    def faults(one: Shown) -> list[str]:
        found = []
        for call in one.calls:
            if call[0] in OWN or call[0].removeprefix("./").startswith("deploy/"):
                if answer := programs.refusal(call, one.is_mention):
                    found.append(f"{one}\n    {answer}")
            elif call[0] not in OTHERS:
                found.append(f"{one}\n    Tests/testbed/suites/guide/ways.py does not know {call[0]}: name it there; or if this is no command, "
                             "write ```text above it")
        return found

    # A command that is on several pages is checked once.
    different = {(one.line, one.is_mention): one for one in reversed(shown)}.values()
    with ThreadPoolExecutor(2) as pool:
        return [fault for found in pool.map(faults, different) for fault in found] + programs.slow_answers()


def main() -> int:
    options = argparse.ArgumentParser(prog="deploy/dev/suite commands")
    options.add_argument("--binaries", type=Path, help=argparse.SUPPRESS)
    options.add_argument("--run", nargs="?", const="", metavar="TEXT", help="run them, or those that contain the text")
    options.add_argument("--except", dest="excluded", metavar="TEXT", help="leave out those that contain the text")
    chosen = options.parse_args()
    if not chosen.binaries:
        return NEEDS_PROGRAMS
    shown = [one for one in commands() if (chosen.run or "") in one.line and not (chosen.excluded and chosen.excluded in one.line)]
    with tempfile.TemporaryDirectory(prefix="holdfast-commands-") as directory:
        try:
            if chosen.run is None:
                wrong = compare(shown, Programs(chosen.binaries, Path(directory)))
            else:
                wrong = Reader(chosen.binaries, Path(directory)).read(shown)
        except Failure as failure:
            wrong = [str(failure)]
    for fault in wrong:
        print(f"FAILED  {fault}")
    print(f"{len(shown)} commands of README.md and the guide, {len(wrong)} faults")
    return 1 if wrong else 0


if __name__ == "__main__":
    sys.exit(main())
