"""Keeps the table of the rooms in the handbook: no file of Sources/Core/Decision names what a room declares that it may not use."""

import re
import sys
from pathlib import Path

CORE = Path("Sources/Core/Decision")
HANDBOOK = CORE / "Decision.docc/Decision.md"
#: The targets that all rooms may use.
BELOW = [Path("Sources", name) for name in ("Domain", "OperatorAPI", "Runbook")]

TYPE = re.compile(r"^(?:package )?(?:final )?(?:struct|enum|class|protocol|typealias) (\w+)", re.MULTILINE)
NESTED = re.compile(r"^ +(?:\w+ )?(?:struct|enum|typealias) (\w+)", re.MULTILINE)
EXTENSION = re.compile(r"^extension ([^\n:{]+?)(?::[^\n]*)? \{\n(.*?)^\}", re.MULTILINE | re.DOTALL)
MEMBER = re.compile(r"^    (?:package |static |mutating )*(?:func|var|let) (\w+)", re.MULTILINE)
DECLARED = re.compile(r"\b(?:func|var|let|case) (\w+)|\b([a-z]\w*):")
#: A name, unless it is that of a type within another.
NAME = re.compile(r"\b[a-z]\w*|(?<![.\w])[A-Z]\w*")
#: Comments, and the words of texts without what they interpolate.
PROSE = re.compile(r'//[^\n]*|"[^"\\\n]*"')


def may_use() -> dict[str, set[str]]:
    """For each room, itself and all that it reaches by the table."""
    table = HANDBOOK.read_text().split("| Room | What | May use |\n")[1].split("\n\n")[0]
    rows = [line.split("|") for line in table.splitlines()[1:]]
    direct = {cells[1].strip(" `"): re.findall(r"`(\w+)`", cells[3]) for cells in rows}

    def reached(room: str) -> set[str]:
        return {room}.union(*map(reached, direct[room]))

    return {room: reached(room) for room in direct}


def code(folder: Path) -> dict[Path, str]:
    return {file: PROSE.sub("", file.read_text()) for file in sorted(folder.rglob("*.swift"))}


def offered(text: str) -> set[str]:
    """Its types, and what it adds to the types of others."""
    types = set(TYPE.findall(text))
    added = [body for name, body in EXTENSION.findall(text) if name.split(".")[0] not in types]
    return types | {member for body in added for member in MEMBER.findall(body)}


def declared(text: str) -> set[str]:
    """Names of members, parameters and variables: several types may have the same."""
    return {name or label for name, label in DECLARED.findall(text)}


def faults() -> list[str]:
    allowed = may_use()
    folders = {one.name for one in CORE.iterdir() if one.suffix != ".docc"}
    if folders != set(allowed):
        return [f"{HANDBOOK}: its table of rooms and the folders of {CORE} differ in {', '.join(sorted(folders ^ set(allowed)))}"]
    files = {room: code(CORE / room) for room in allowed}
    texts = {room: "".join(files[room].values()) for room in allowed}
    common = "".join(text for folder in BELOW for text in code(folder).values())
    found = []
    for room in allowed:
        own = "".join(texts[other] for other in allowed[room])
        known = declared(common + own) | set(NESTED.findall(own))
        foreign = {name: other for other in allowed if other not in allowed[room] for name in offered(texts[other]) - known}
        for file, text in files[room].items():
            for number, line in enumerate(text.splitlines(), 1):
                found += [f"{file}:{number}: {room} may not use {name} of {foreign[name]}: move it down, or return what was found"
                          for name in NAME.findall(line) if name in foreign]
    return found


if __name__ == "__main__":
    sys.exit("\n".join(faults()) or None)
