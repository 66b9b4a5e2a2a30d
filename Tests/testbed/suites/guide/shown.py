"""The commands that README.md and the guide show.

A block of code without a language holds command lines. Everything else in a block has one, such as `text` for what is printed. In sentences
and tables, code that begins with a program of this project is a command too.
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
    """A command line as it stands on a page."""

    page: str
    number: int
    line: str
    #: It stands in a sentence or a table, where arguments may be left out.
    is_mention: bool

    def __str__(self) -> str:
        return f"{self.page}:{self.number}: {self.line}"

    @property
    def calls(self) -> list[list[str]]:
        """The words of each program that the line runs."""
        reader = shlex.shlex(self.line.removeprefix("sudo "), posix=True, punctuation_chars=True)
        reader.whitespace_split = True
        calls: list[list[str]] = [[]]
        for word in reader:
            if word in NEXT:
                calls.append([])
            else:
                calls[-1].append(word)
        # An assignment runs nothing, and where the output goes is no argument.
        return [[*takewhile(lambda word: word not in ("<", ">"), call)] for call in calls if call and not re.match(r"\w+=", call[0])]


def commands() -> list[Shown]:
    """In the order in which the guide's index names the pages."""
    readme, guide = ROOT / "README.md", ROOT / "deploy/guide"
    named = [guide / page for page in re.findall(r"\(([\w-]+\.md)\)", (guide / "README.md").read_text())]
    return [shown for page in dict.fromkeys([readme, *named, *sorted(guide.glob("*.md"))]) for shown in read(page)]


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
    """A program of this project with arguments, or one of deploy; names of programs and of files are no commands."""
    program, *arguments = code.removeprefix("sudo ").removeprefix("./").split(maxsplit=1)
    return bool(arguments) if program in OWN else program.startswith("deploy/") and not (ROOT / program).suffix and not (ROOT / program).is_dir()
