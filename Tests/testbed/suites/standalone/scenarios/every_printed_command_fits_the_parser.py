"""Each command line in a string literal or a golden file has only known options, and all that are required."""

import re

from testbed.paths import DEPLOY
from testbed.suites.standalone.printed import commands
from testbed.support.answer import expect

SECONDS = 2
INTERPOLATION = re.compile(r"\\#?\((?:[^()]|\((?:[^()]|\([^()]*\))*\))*\)")
#: The beginnings of commands to which the code appends the rest.
UNFINISHED = {("Choices.swift", "holdfast failover X"), ("RunText.swift", "holdfast executions undo X")}


def run(laptop):
    found = [(file, command) for file, text in texts() for command in commands(text, laptop.binaries)]
    expect(len(found) > 500, f"the commands are found: {len(found)}")
    defects = [f"{file.name}: `{command.text}` {command.defect}" for file, command in found
               if command.defect and (file.name, command.text) not in UNFINISHED]
    expect(not defects, "every command parses:\n" + "\n".join(sorted(set(defects))))


def texts():
    for file in DEPLOY.parent.glob("Sources/**/*.swift"):
        if "generated" not in file.name:
            source = re.sub(r"\\\n\s*", "", file.read_text())
            lines = [line for line in source.splitlines() if "holdfast" in line and not line.lstrip().startswith("//")]
            text = re.sub(r"(?<!--reason) \\\((Self\.)?reason\)", " --reason X", "\n".join(lines))
            yield file, INTERPOLATION.sub("X", text).replace('\\"', "'").replace('"', "\n")
    for file in DEPLOY.parent.glob("Tests/**/*.txt"):
        if file.name != "openapi.txt":
            yield file, "\n".join({line for line in file.read_text().splitlines() if "holdfast" in line})
