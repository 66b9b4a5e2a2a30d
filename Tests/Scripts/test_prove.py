"""deploy/dev/prove, in a small repository whose parts are shell commands."""

import os
import shutil
import signal
import subprocess
import tempfile
import unittest
from pathlib import Path

from testbed.paths import ROOT
from testbed.support.claims import wait_for

#: In a Git hook, its variables would point these tests at the real repository.
ENVIRONMENT = {name: value for name, value in os.environ.items() if not name.startswith("GIT_")}
TABLE = """
[paths]
binaries = ["src"]
source = ["src", "!src/*.md"]

[parts.first]
minutes = 10
run = ['echo first >>$OUT/ran; . $OUT/first', 'true']
covers = ["@source"]

[parts.second]
minutes = 5
run = ['echo second >>$OUT/ran; . $OUT/second']
covers = ["docs"]
"""
PACKAGE = """#!/bin/bash -e
echo build >>$OUT/ran
mkdir -p .build/release
for name in holdfast{,-agent,-controller}; do cp src/a .build/release/$name; done
"""


class ProveTests(unittest.TestCase):
    def setUp(self):
        self.out = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.root = self.out / "a clone"
        shutil.copytree(ROOT / "Tests/prove", self.root / "Tests/prove")
        self.environment = ENVIRONMENT | {"OUT": str(self.out)}
        self.behave(first="", second="")
        self.git("init")
        self.commit({"deploy/dev/prove": (ROOT / "deploy/dev/prove").read_text(), "deploy/dev/prove.d/parts.toml": TABLE, "deploy/package": PACKAGE,
                     ".gitignore": (ROOT / ".gitignore").read_text(), "src/a": "1", "docs/a": "1"})

    def git(self, *words):
        command = ["git", "-c", "user.name=test", "-c", "user.email=test@example.com", *words]
        return subprocess.run(command, cwd=self.root, env=ENVIRONMENT, check=True, capture_output=True, text=True).stdout.strip()

    def write(self, files):
        for name, text in files.items():
            (self.root / name).parent.mkdir(parents=True, exist_ok=True)
            (self.root / name).write_text(text)
            (self.root / name).chmod(0o755)

    def commit(self, files):
        self.write(files)
        self.git("add", "--all")
        self.git("commit", "--message", "change")

    def behave(self, **scripts):
        for part, script in scripts.items():
            (self.out / part).write_text(script)

    def start(self, *words):
        return subprocess.Popen([self.root / "deploy/dev/prove", "--at-once", "1", *words], env=self.environment,
                                stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)

    def prove(self, *words, status=0):
        """Returns what ran, and keeps the output."""
        (self.out / "ran").write_text("")
        process = self.start(*words)
        self.output = process.communicate(timeout=120)[0]
        self.assertEqual(process.returncode, status, self.output)
        return (self.out / "ran").read_text().split()

    def state(self, part):
        self.assertEqual(self.prove("--list", part), [])
        return self.output.splitlines()[1]

    def test_a_pass_is_recorded_with_its_commit(self):
        self.assertEqual(self.prove("f*"), ["first"])
        self.assertIn("still stale: second", self.output)
        self.assertRegex(self.state("first"), self.git("rev-parse", "--short", "HEAD") + ".*up to date")
        self.assertIn("stale: never run", self.state("second"))

    def test_only_parts_that_cover_a_change_run_again(self):
        self.prove()
        self.commit({"src/notes.md": "", "srcs": ""})
        self.assertEqual(self.prove("--changed"), [])
        self.git("mv", "src/a", "moved")
        self.commit({})
        self.assertEqual(self.prove("--changed"), ["first"])
        self.assertEqual(self.prove("--since", "HEAD^"), ["first"])

    def test_a_changed_command_or_an_unknown_commit_is_stale(self):
        self.prove()
        self.write({"deploy/dev/prove.d/parts.toml": TABLE.replace("'true'", "'false'")})
        self.assertIn("its commands changed", self.state("first"))
        results = self.root / "deploy/dev/prove.d/results.tsv"
        results.write_text(results.read_text().replace(self.git("rev-parse", "--short=10", "HEAD"), "0123456789"))
        self.assertIn("lacks that commit", self.state("second"))

    def test_an_uncommitted_change_is_never_reported_as_tested(self):
        self.prove()
        self.write({"src/ü new": ""})
        self.assertIn("src/ü new changed", self.state("first"))
        self.assertEqual(self.prove("first", status=2), [])

    def test_an_edit_during_a_run_does_not_reach_it(self):
        self.behave(first=f"echo 2 >'{self.root}/src/a'; grep 1 src/a")
        self.prove("first")
        self.assertIn("src/a changed", self.state("first"))

    def test_a_failure_overrides_an_earlier_pass_and_is_resumed(self):
        self.prove()
        self.behave(first="echo the cause; false")
        self.assertEqual(self.prove(status=1), ["first", "second"])
        self.assertIn("the cause", self.output)
        self.assertIn("last run failed", self.state("first"))
        self.behave(first="")
        self.assertEqual(self.prove("--resume"), ["first"])
        self.assertEqual(self.prove("--resume"), [])

    def test_a_part_that_skips_tests_has_not_passed(self):
        self.behave(first="echo SKIPPED: no tool")
        self.prove("first", status=1)
        self.assertIn("incomplete", self.state("first"))
        self.write({"deploy/dev/prove.d/parts.toml": TABLE.replace("minutes = 10", 'minutes = 10\nmay_skip = ["no tool"]')})
        self.prove("first")
        self.assertIn("SKIPPED: no tool", self.output)

    def test_an_interrupted_run_stops_its_parts_and_is_resumed(self):
        self.behave(second="exec 9>$OUT/lock; flock 9; touch $OUT/started; sleep 600")
        process = self.start()
        self.addCleanup(process.terminate)
        wait_for("the second part", (self.out / "started").exists)
        self.assertEqual(self.prove("first", status=2), [])
        process.send_signal(signal.SIGTERM)
        process.communicate(timeout=120)
        self.assertIn("incomplete", self.state("second"))
        self.behave(second="flock --nonblock $OUT/lock true")
        self.assertEqual(self.prove("--resume"), ["second"])

    def test_a_run_from_a_git_hook_keeps_staged_changes(self):
        self.write({"notes": "staged"})
        self.git("add", "notes")
        self.environment |= {"GIT_DIR": f"{self.root}/.git", "GIT_INDEX_FILE": f"{self.root}/.git/index"}
        self.prove("first")
        self.assertEqual(self.git("show", ":notes"), "staged")

    def test_a_time_budget_goes_to_the_stalest_parts(self):
        self.assertEqual(self.prove("--for", "12m"), ["first"])
        self.assertEqual(self.prove("--for", "12m"), ["second"])

    def test_repeating_one_part_keeps_the_others_pending(self):
        self.behave(first="false", second="false")
        self.prove(status=1)
        self.behave(first="", second="")
        self.assertEqual(self.prove("second"), ["second"])
        self.assertEqual(self.prove("--resume"), ["first"])

    def test_binaries_are_rebuilt_exactly_when_their_sources_change(self):
        self.commit({"deploy/dev/prove.d/parts.toml": TABLE.replace("'true'", """'cmp src/a "$binaries/holdfast"'""")})
        self.assertEqual(self.prove("first"), ["build", "first"])
        self.commit({"docs/a": "2"})
        self.assertEqual(self.prove("first"), ["first"])
        self.commit({"src/a": "2"})
        self.assertEqual(self.prove("first"), ["build", "first"])
        self.git("rm", "src/a")
        self.commit({})
        self.assertEqual(self.prove("first", status=1), ["build"])

    def test_bad_input_gets_one_error_and_runs_nothing(self):
        for words in ["third"], ["--since", "nowhere"], ["--for", "1m"], ["--resume"]:
            self.assertEqual(self.prove(*words, status=2), [])
            self.assertEqual(len(self.output.splitlines()), 1, self.output)
        for old, new in ("= 10", "= 41"), ("minutes", "minute"), ("@source", "@none"), ("[paths]", "[paths"), ('["docs"]', '"docs"'):
            self.write({"deploy/dev/prove.d/parts.toml": TABLE.replace(old, new)})
            self.prove("--list", status=2)
            self.assertRegex(self.output, r"\A.*parts.toml.*\n\Z")
