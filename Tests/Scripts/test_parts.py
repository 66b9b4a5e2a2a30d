"""The table of deploy/dev/prove keeps up with the repository."""

import unittest

from prove import table
from prove.repository import files
from prove.table import Paths
from testbed.suites.applications.main import RUNS

PARTS = table.read().parts.values()
FILES = files("--cached", "--others")
COMMANDS = [command.replace(' --binaries "$binaries"', "") for part in PARTS for command in part.run]


class PartsTests(unittest.TestCase):
    def test_every_pattern_matches_a_file(self):
        patterns = {pattern.removeprefix("!") for part in PARTS for pattern in part.covers.patterns}
        self.assertEqual([pattern for pattern in patterns if not Paths([pattern]).among(FILES)], [])

    def test_every_source_and_test_is_covered(self):
        wanted = Paths(["Sources", "Protos", "Tests", "!Tests/prove", "!Tests/Scripts"]).among(FILES)
        self.assertEqual(set(wanted).difference(*(part.covers.among(FILES) for part in PARTS)), set())

    def test_every_scenario_runs_once(self):
        words = " ".join(COMMANDS).split()
        for file in Paths(["Tests/testbed/suites/end_to_end/scenarios", "Tests/testbed/suites/lab/scenarios"]).among(FILES):
            self.assertEqual(words.count(file.rpartition("/")[2].removesuffix(".py")), 1, file)

    def test_every_application_runs_in_every_mode(self):
        for name, mode in RUNS:
            self.assertTrue({f"deploy/dev/suite applications {name}", f"deploy/dev/suite applications {name} {mode}"} & set(COMMANDS), (name, mode))
