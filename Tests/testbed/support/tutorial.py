"""Follows a tutorial of the guide, and compares the output that it shows. REWRITE=1 captures that output instead.

A code block without a language has commands, and a `text` block directly after it has their output. Every line of that
must be printed, but for volatile values. Order and additional lines do not count, since steps run in parallel and retry.
Output with a line `…` is an excerpt: a rewrite updates its lines, and adds none.
A `yaml` block that begins with `# FILE` is written to that file, and one with `# Add to FILE` is merged into it.
"""

import difflib
import os
import re
import time
from pathlib import Path

from testbed.hosts.host import Host
from testbed.paths import DEPLOY
from testbed.support.answer import DONE, Answer, expect
from testbed.support.programs import Failure

BLOCK: re.Pattern[str] = re.compile(r"^```(\w*)\n(.*?)^```\n(?:\n```text\n(.*?)^```\n)?", re.DOTALL | re.MULTILINE)
OMISSION: str = "…"
#: Times, durations, sizes, WAL positions, counters that depend on timing, names of copies, and who ran a slow step.
VOLATILE: re.Pattern[str] = re.compile(
    r"\d{4}-\d\d-\d\d(?:[T ][\d:.]+Z?)?|\d\d:\d\d:[\d.]+Z?|just now|\b(?:\d[\d.]*(?:ms|[smhd]))+\b(?: ago)?"
    r"|\b\d[\d.,]* ?(?:[kKMG]i?B|bytes)\b|\b[0-9A-F]+/[0-9A-F]{6,}\b|\b(?:term|plan|version) \d+"
    r"|\d{8}T[\d.]+Z|(?<=\d-)[0-9a-z]{8}\b|(?<=_)[0-9a-f]+\b|done by \S+")
#: A reader repeats these until the cluster has settled. If their output has changed, a rewrite waits the whole time.
REPEATED: re.Pattern[str] = re.compile(r"holdfast (check|status|controllers|ready)( shop)?")
SETTLING_SECONDS: int = 120


def masked(line: str) -> str:
    """Without colons and commas too, because a very fast step prints no duration."""
    return " ".join(re.findall(r"[^\s:,]+", VOLATILE.sub("", line)))


def missing(shown: str, output: str) -> list[str]:
    printed: set[str] = {"", OMISSION, *map(masked, output.splitlines())}
    return [line for line in shown.splitlines() if masked(line) not in printed]


def captured(shown: str, output: str) -> str:
    lines: list[str] = output.strip("\n").splitlines()
    if OMISSION in shown.splitlines():
        printed: dict[str, str] = {masked(line): line for line in [*lines, "", OMISSION]}
        lines = [printed[difflib.get_close_matches(masked(line), printed, 1, 0)[0]] for line in shown.splitlines()]
    return "".join(f"{line.rstrip()}\n" for line in lines)


def merged(document: str, addition: str) -> str:
    """Adds YAML entries to their top-level sections."""
    for section in re.findall(r"(?m)^\w+:\n(?: .*\n)*", addition):
        key: str = section.splitlines()[0]
        document = document.replace(f"\n{key}\n", f"\n{section}") if key in document.splitlines() else document + section
    return document


class Page:
    """The output that a tutorial shows. A suite that runs the commands in its own way passes their output to `expect_output`."""

    def __init__(self, name: str, replacing: dict[str, str] | None = None) -> None:
        """`replacing` maps examples of the page to what the testbed has in their place."""
        self.page: Path = DEPLOY / "guide/start" / name
        self.replacing: dict[str, str] = replacing or {}
        self.rewrites: bool = os.environ.get("REWRITE") == "1"

    def expect_output(self, command: str, output: str) -> None:
        """`command` is the beginning of a code block, with the names of the page or those of the testbed."""
        text: str = self.page.read_text()
        blocks: list[re.Match[str]] = [block for block in BLOCK.finditer(text)
                                       if block[3] is not None and block[2].startswith(self.as_example(command))]
        expect(len(blocks) == 1, f"{self.page.name} shows the output of `{command}` once")
        updated: str = self.compared(blocks[0], self.as_example(output))
        if self.rewrites:
            self.page.write_text(text.replace(blocks[0][0], updated))

    def as_example(self, text: str) -> str:
        for example, real in self.replacing.items():
            text = text.replace(real, example)
        return text

    def compared(self, block: re.Match[str], output: str) -> str:
        """Returns the block with this output. Except in a rewrite, it fails if the block shows anything else."""
        _, code, shown = block.groups()
        if shown is None:
            return block[0]
        if not self.rewrites and (lines := missing(shown, output)):
            raise Failure("\n".join([f"{self.page.name} is out of date (REWRITE=1 updates it). It shows:", *lines, "but the output is:", output]))
        return f"```\n{code}```\n\n```text\n{captured(shown, output)}```\n"


class Tutorial(Page):
    """Also runs the commands, exactly as they are written."""

    def __init__(self, name: str, host: Host, directory: str = ".", replacing: dict[str, str] | None = None) -> None:
        super().__init__(name, replacing)
        self.host: Host = host
        self.directory: str = directory

    def follow(self, *steps: int) -> None:
        """Runs the sections with these numbers."""
        for step in steps:
            sections: list[str] = re.findall(rf"(?ms)^## {step}\. .*?(?=^## |\Z)", self.page.read_text())
            expect(len(sections) == 1, f"{self.page.name} has one step {step}")
            section: str = BLOCK.sub(self.run_block, sections[0])
            if self.rewrites:
                self.page.write_text(self.page.read_text().replace(sections[0], section))

    def run_block(self, block: re.Match[str]) -> str:
        """Returns the block with the output of this run."""
        language, code, shown = block.groups()
        expect(language in ("", "yaml"), f"this block of {self.page.name} follows its commands:\n{code}")
        for example, real in self.replacing.items():
            code = code.replace(example, real)
        if language == "yaml":
            self.write(code)
            return block[0]
        output: str = "".join(self.type(command, shown or "") for command in code.replace("\\\n", "").splitlines())
        return self.compared(block, output)

    def write(self, code: str) -> None:
        comment, text = code.split("\n", 1)
        file: str = f"{self.directory}/{comment.split()[-1]}"
        self.host.do(f"cat >{file}", merged(self.host.do(f"cat {file}"), text) if comment.startswith("# Add to ") else code)

    def type(self, command: str, expected: str) -> str:
        if command.startswith("cd "):
            self.directory += f"/{command.removeprefix('cd ')}"
            return ""
        end: float = time.monotonic() + (SETTLING_SECONDS if REPEATED.fullmatch(command) else 0)
        while True:
            answer: Answer = self.host.type(f"exec 2>&1; cd {self.directory} && {command}")
            output: str = self.as_example(answer.text)
            if time.monotonic() >= end or answer.code == DONE and not missing(expected, output):
                answer.must_be(DONE)
                return output
            time.sleep(1)
