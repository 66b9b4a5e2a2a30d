"""Checks that programs accept a command's arguments. Each runs with no configuration, no network and nothing to build."""

import compileall
import re
import shlex
import shutil
import subprocess
from pathlib import Path

from testbed.paths import DEPLOY, ROOT, TESTBED
from testbed.suites.guide.shown import OWN
from testbed.support.answer import USAGE

#: What is on this host is out of sight.
ALONE = ["unshare", "--net", "--mount", "sh", "-c", """
for directory in /etc/holdfast /var/lib/holdfast /run/holdfast; do
    [ ! -e "$directory" ] || mount -t tmpfs tmpfs "$directory"
done
exec "$@"
""", "sh"]
#: With it a program has read its arguments; without it, it asks for some.
OPERATOR = 'controllers: ["127.0.0.1:1"]\ncertificate: none.crt\nkey: none.key\ntrust: none.crt\n'
MISSING = re.compile(r"Missing (?:expected argument|value for) '(--\S+)?")
UNKNOWN = re.compile(r"[Uu]nexpected argument|Unknown option|unrecognized arguments|invalid choice")
#: More than any command needs.
MOST_MISSING = 9
#: How the scripts of deploy end here as soon as they would install or build something.
BEGINS_WORK = 99
REPLACED = ("deploy/dev/install", "deploy/build")


class Programs:
    """Runs the programs; `directory` is set up like a fresh clone."""

    def __init__(self, binaries: Path, directory: Path) -> None:
        self.binaries, self.directory = binaries, directory
        for folder in DEPLOY, TESTBED, ROOT / "Tests/prove", ROOT / "Tests/Support/MockAWS/Server":
            shutil.copytree(folder, directory / folder.relative_to(ROOT))
        # The scripts do not cache the bytecode of these files.
        compileall.compile_dir(directory / TESTBED.relative_to(ROOT), quiet=1)
        for script in REPLACED:
            (directory / script).write_text(f"#!/bin/sh\nexit {BEGINS_WORK}\n")
        (directory / "operator.yaml").write_text(OPERATOR)

    def run(self, call: list[str]) -> tuple[int, str]:
        """Returns the exit status and the output."""
        # As users do, from a terminal.
        command = ["script", "--quiet", "--return", "--command", shlex.join(call), "/dev/null"] if call[0] not in OWN else call
        path = f"{self.binaries}:/usr/sbin:/usr/bin:/sbin:/bin"
        environment = {"PATH": path, "HOME": str(self.directory), "HOLDFAST_CONFIG": str(self.directory / "operator.yaml"),
                       "HOLDFAST_LAB": str(self.directory / "lab"), "LANG": "C.UTF-8"}
        done = subprocess.run([*ALONE, *command], check=False, cwd=self.directory, env=environment, text=True,
                              stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        return done.returncode, done.stdout.strip()

    def refusal(self, words: list[str], is_mention: bool) -> str | None:
        """Why the program rejects these arguments. An inline mention is completed with its missing arguments."""
        call = ["." if word == "DIRECTORY" else word for word in words]
        for _ in range(MOST_MISSING):
            code, answer = self.run(call)
            # Errors raised after argument parsing begin with a lowercase letter.
            if code != USAGE or re.search("^error: ", answer, re.MULTILINE):
                return None
            missing = MISSING.search(answer)
            if not is_mention or not missing:
                break
            call = [*call, *(name for name in [missing[1]] if name and name not in call), "x"]
        return answer if not is_mention or UNKNOWN.search(answer) else None

    def slow_answers(self) -> list[str]:
        """The deploy scripts that do not promptly print their usage or reject an invalid argument."""
        scripts = (file for file in sorted([*DEPLOY.iterdir(), *(DEPLOY / "dev").iterdir()]) if file.is_file())
        programs = [name for file in scripts if file.stat().st_mode & 0o100 and (name := str(file.relative_to(ROOT))) not in REPLACED]
        expected = {"--help": 0, "--no-such-option": USAGE}
        asked = [([program, argument], right) for program in programs for argument, right in expected.items()]
        return [f"{' '.join(call)}\n    ends with {code}, not {right}: {words}" for call, right in asked
                for code, words in [self.run(call)] if code != right]
