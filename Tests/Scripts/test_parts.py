"""The table of deploy/dev/prove keeps up with the repository."""

import io
import subprocess
import sys
import unittest
from contextlib import redirect_stdout
from unittest import mock

from prove import results, rotation, schedule, table
from prove.repository import files
from prove.table import Paths
from testbed.suites.applications.main import RUNS, passes
from testbed.suites.variants.main import Outcome, Runner
from testbed.suites.variants.variant import known
from testbed.support.programs import NEEDS_PROGRAMS

NAMED = table.read().parts
PARTS = list(NAMED.values())
FILES = files("--cached", "--others")
COMMANDS = [command.replace(' --binaries "$binaries"', "") for part in PARTS for command in part.commands(everything=True)]


class PartsTests(unittest.TestCase):
    def test_a_release_takes_at_most_five_hours(self):
        self.assertLessEqual(schedule.total_minutes(PARTS, schedule.DEFAULT_SLOTS), 5 * 60)

    def test_results_and_pins_belong_to_existing_parts(self):
        self.assertEqual(set(results.read()) - set(NAMED), set())
        self.assertEqual(set(rotation.pins()) - {part.name for part in PARTS if part.rotation}, set())

    def test_the_suites_accept_every_listed_and_pinned_case(self):
        for command in (part.commands(everything=True)[0] for part in PARTS if part.rotation):
            _, suite, *words = command.replace(' --binaries "$binaries"', "").split()
            module = f"testbed.suites.{suite.replace('-', '_')}.main"
            done = subprocess.run([sys.executable, "-Bm", module, *words], capture_output=True, text=True, check=False)
            self.assertEqual(done.returncode, NEEDS_PROGRAMS, done.stderr)

    def test_the_suites_report_failures_in_the_form_that_pins(self):
        with redirect_stdout(io.StringIO()) as output, mock.patch("subprocess.run"), mock.patch("shutil.rmtree"):
            with mock.patch("tempfile.TemporaryDirectory"):
                passes("", "django", "tcp")
            with mock.patch.object(Runner, "execute", return_value=Outcome([], 1, reason="a reason")):
                for case, words in ("17", ["17"]), ("b+a", ["a", "b"]):
                    Runner("", None, "", shrinks=False).judge(case, words)
        self.assertEqual(rotation.FAILED_CASE.findall(output.getvalue()), ["django tcp", "17", "b+a"])

    def test_a_cycle_has_every_variant_once(self):
        self.assertEqual(sorted("+".join(NAMED["variants"].rotation.listed).split("+")), sorted(known()))

    def test_launchers_and_the_handbook_make_nothing_stale(self):
        unrelated = Paths(["deploy/dev/suite", "deploy/dev/launch.sh", "deploy/dev/install", "deploy/test", "deploy/handbook"])
        self.assertEqual([part.name for part in PARTS if unrelated.among(list(part.files))], [])

    def test_every_pattern_matches_a_file(self):
        patterns = {pattern.removeprefix("!") for part in PARTS for pattern in part.covers.patterns}
        self.assertEqual([pattern for pattern in patterns if not Paths([pattern]).among(FILES)], [])

    def test_every_source_and_test_is_covered(self):
        wanted = Paths(["Sources", "Protos", "Tests", "!Tests/prove", "!Tests/Scripts"]).among(FILES)
        self.assertEqual(set(wanted).difference(*(part.files for part in PARTS)), set())

    def test_every_scenario_runs_once(self):
        words = " ".join(COMMANDS).split()
        for file in Paths(["Tests/testbed/suites/end_to_end/scenarios", "Tests/testbed/suites/lab/scenarios"]).among(FILES):
            self.assertEqual(words.count(file.rpartition("/")[2].removesuffix(".py")), 1, file)

    def test_every_application_runs_in_every_mode(self):
        runs = [command.removeprefix("deploy/dev/suite applications ") for command in COMMANDS if "suite applications " in command]
        for name, mode in RUNS:
            self.assertTrue(any(words == name or f"{name} {mode}" in words for words in runs), (name, mode))
