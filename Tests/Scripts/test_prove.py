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
ROTATING = """
[parts.seeds]
minutes = 14
run = ['bash $OUT/seeds']
cases = "seq 7"
turns = 3
covers = ["src"]
"""
SEEDS = """
for seed; do
    echo $seed >>$OUT/ran
    [[ " $BROKEN " != *" $seed "* ]] || { echo "FAILED      3 s  $seed: a description"; status=1; }
done
exit $status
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
        self.behave(first="", second="", seeds=SEEDS)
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

    def release(self, count):
        sections = "".join(f"## 0.{3 * number}.0\n" for number in range(count))
        self.commit({"deploy/guide/changelog.md": sections, "deploy/dev/prove.d/parts.toml": TABLE + ROTATING})

    def test_successive_releases_run_every_case_once(self):
        ran = []
        for count in 1, 2, 3:
            self.release(count)
            ran += self.prove("seeds", "--changed")
        self.assertEqual(sorted(ran), list("1234567"))
        self.assertEqual(self.prove("seeds"), ["1", "4", "7"])

    def test_a_run_of_all_cases_counts_for_the_share(self):
        self.release(1)
        self.assertEqual(self.prove("seeds", "--all-cases"), list("1234567"))
        self.assertRegex(self.state("seeds"), " 4 +2/7 .*up to date")

    def test_a_failed_case_is_pinned_and_runs_for_every_release(self):
        self.release(1)
        self.environment["BROKEN"] = "5"
        for _ in range(2):
            self.assertEqual(self.prove("seeds", status=1), ["2", "5"])
        self.assertRegex((self.root / "deploy/dev/prove.d/pinned.tsv").read_text(), r"\Aseeds\t5\tfailed at \w+\n\Z")
        self.environment["BROKEN"] = ""
        for count, cases in (2, "356"), (3, "1457"):
            self.release(count)
            self.assertEqual(self.prove("seeds"), list(cases))

    def test_a_case_that_failed_before_an_interruption_is_pinned(self):
        self.release(1)
        self.behave(seeds="echo 'FAILED  3 s  2'; touch $OUT/started; sleep 600")
        process = self.start("seeds")
        self.addCleanup(process.terminate)
        wait_for("the failure", (self.out / "started").exists)
        process.send_signal(signal.SIGTERM)
        process.communicate(timeout=120)
        self.assertIn("seeds\t2\t", (self.root / "deploy/dev/prove.d/pinned.tsv").read_text())

    def test_a_part_covers_only_the_harness_that_it_uses(self):
        used = {"Tests/testbed/__init__.py": "", "Tests/testbed/one/main.py": "from testbed.two.main import Runner\nrun('runner.py')",
                "Tests/testbed/one/runner.py": "from testbed import hosts", "Tests/testbed/hosts.py": "read('boot.sh')",
                "Tests/testbed/boot.sh": "", "Tests/testbed/two/main.py": "run('runner.py')"}
        unused = {"Tests/testbed/two/runner.py": "", "Tests/testbed/other.py": ""}
        self.commit(used | unused | {"deploy/dev/prove.d/parts.toml": TABLE.replace('"docs"', '"Tests/testbed/one/main.py"')})
        self.prove("second")
        self.commit(dict.fromkeys(unused, "x = 1") | {"Tests/testbed/hosts.py": '"""Prose."""\n# More prose.\nread("boot.sh")'})
        self.assertIn("up to date", self.state("second"))
        for name, text in used.items():
            self.write({name: text + "\nx = 1"})
            self.assertIn(f"{name} changed", self.state("second"))
            self.write({name: text})

    def test_only_the_code_of_a_page_makes_a_part_stale(self):
        page = "# Title\n\nRun `holdfast ready` first.\n\n```\nholdfast status\n```\n"
        self.commit({"deploy/guide/a.md": page, "deploy/dev/prove.d/parts.toml": TABLE.replace('"docs"', '"deploy/guide"')})
        self.prove("second")
        self.write({"deploy/guide/a.md": page.replace("first", "beforehand")})
        self.assertIn("up to date", self.state("second"))
        for word in "Title", "ready", "status":
            self.write({"deploy/guide/a.md": page.replace(word, "other")})
            self.assertIn("a.md changed", self.state("second"))

    def test_the_wall_time_follows_slots_and_the_compiler(self):
        for old, new, minutes in ("", "", 10), ("= 5", "= 5\nslots = 2", 15), ("run =", "compiles = true\nrun =", 15), ("true", "$binaries", 25):
            self.write({"deploy/dev/prove.d/parts.toml": TABLE.replace(old, new)})
            self.prove("--list", "--at-once", "2")
            self.assertIn(f"including the build: {minutes} minutes", self.output)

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
        for old, new in ("seq 7", "seq 7; false"), ("seq 7", "seq 2"), ("turns = 3", "turns = 0"), ("turns = 3", ""):
            self.write({"deploy/dev/prove.d/parts.toml": TABLE + ROTATING.replace(old, new)})
            self.assertEqual(self.prove("seeds", status=2), [])
            self.assertRegex(self.output, r"\A.*part seeds.*\n\Z")
