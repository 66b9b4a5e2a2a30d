"""Extracts the commands that README.md and the guide show.

A code block without a language contains commands; all other blocks have one, such as `text` for output. Inline code in prose and
tables is a command too if it begins with one of this project's programs.
"""

import re
import shlex
from collections.abc import Iterator
from dataclasses import dataclass
from itertools import takewhile
from pathlib import Path

from testbed.paths import ROOT

FENCE, CODE = re.compile(r"\s*```(.*)"), re.compile(r"`([^`]+)`")
OWN = ("holdfast", "holdfast-agent", "holdfast-controller")
#: Behind these another program begins.
NEXT = {"|", "||", "&&", ";"}


@dataclass(frozen=True)
class Shown:
    """A command line as written on a page."""

    page: str
    number: int
    line: str
    #: It stands in a sentence or a table, where arguments may be left out.
    is_mention: bool

    def __str__(self) -> str:
        return f"{self.page}:{self.number}: {self.line}"

    @property
    def calls(self) -> list[list[str]]:
        """The argv of each program that the line runs."""
        reader = shlex.shlex(self.line.removeprefix("sudo "), posix=True, punctuation_chars=True)
        reader.whitespace_split = True
        calls: list[list[str]] = [[]]
        for word in reader:
            if word in NEXT:
                calls.append([])
            else:
                calls[-1].append(word)
        # Assignments run nothing, and redirections are not arguments.
        return [[*takewhile(lambda word: word not in ("<", ">"), call)] for call in calls if call and not re.match(r"\w+=", call[0])]


def commands() -> list[Shown]:
    """In the order in which the guide's index names the pages."""
    readme, guide = ROOT / "README.md", ROOT / "deploy/guide"
    named = [guide / page for page in re.findall(r"\(([\w-][\w/-]*\.md)\)", (guide / "README.md").read_text())]
    return [shown for page in dict.fromkeys([readme, *named, *sorted(guide.rglob("*.md"))]) for shown in read(page)]


def read(page: Path) -> Iterator[Shown]:
    name = str(page.relative_to(ROOT))
    language, begun = None, ""
    for number, line in enumerate(page.read_text().splitlines(), 1):
        if fence := FENCE.match(line):
            language = fence[1] if language is None else None
        elif language is None:
            yield from (Shown(name, number, code, True) for code in CODE.findall(line) if is_own(code))
        elif not language:
            begun += line.strip()
            if begun.endswith("\\"):
                begun = begun[:-1]
            elif begun.endswith("&&"):
                begun += " "
            else:
                yield Shown(name, number, begun, False)
                begun = ""


def is_own(code: str) -> bool:
    """One of this project's programs with arguments, or a deploy script. Bare program and file names are not commands."""
    program, *arguments = code.removeprefix("sudo ").removeprefix("./").split(maxsplit=1)
    if program.startswith("deploy/examples/"):
        return False
    return bool(arguments) if program in OWN else program.startswith("deploy/") and not (ROOT / program).suffix and not (ROOT / program).is_dir()
