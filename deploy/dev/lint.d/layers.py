"""Enforces the handbook's layers: those of Sources by their imports, and those of Decision by the names that each folder uses."""

import re
import sys
from pathlib import Path

CORE = Path("Sources/Core/Decision")
HANDBOOK = Path("deploy/handbook/README.md")
#: The targets that all layers may use.
BELOW = [Path("Sources/Core", name) for name in ("Domain", "OperatorAPI", "Runbook")]

#: The layers of Sources, each with those that it may import besides itself.
FOUNDATION = {"Core", "Platform", "Formats", "Transport"}
IMPORTS = {
    "Core": set(),
    "Platform": {"Core"},
    "Formats": {"Core", "Platform"},
    "Transport": {"Core", "Platform"},
    "Drivers": FOUNDATION,
    "Node": FOUNDATION | {"Drivers"},
    "Control": FOUNDATION,
    "Operator": FOUNDATION,
    "Testing": {"Core", "Node", "Control"},
    "Programs": FOUNDATION | {"Drivers", "Node", "Control", "Operator", "Testing"},
}
#: The simulator runs these as they are, so they import nothing but Core.
ACTORS = {"Agent", "Controller"}
#: Each of these links ICU and its tables, which doubles the size of a program. The simulator is not shipped.
HEAVY = {"Foundation", "FoundationInternationalization", "FoundationNetworking", "FoundationXML", "NIOFoundationCompat"}

IMPORT = re.compile(r"^(?:@?\w+ )*import (?:(?:struct|class|enum|protocol|typealias|func|var|let) )?(\w+)", re.MULTILINE)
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
    """For each layer, itself and all that it reaches by the table."""
    table = HANDBOOK.read_text().split("| Folder | What | May use |\n")[1].split("\n\n")[0]
    rows = [line.split("|") for line in table.splitlines()[1:]]
    direct = {cells[1].strip(" `"): re.findall(r"`(\w+)`", cells[3]) for cells in rows}

    def reached(layer: str) -> set[str]:
        return {layer}.union(*map(reached, direct[layer]))

    return {layer: reached(layer) for layer in direct}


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
    folders = {one.name for one in CORE.iterdir()}
    if folders != set(allowed):
        return [f"{HANDBOOK}: its table of layers and the folders of {CORE} differ in {', '.join(sorted(folders ^ set(allowed)))}"]
    files = {layer: code(CORE / layer) for layer in allowed}
    texts = {layer: "".join(files[layer].values()) for layer in allowed}
    common = "".join(text for folder in BELOW for text in code(folder).values())
    found = []
    for layer in allowed:
        own = "".join(texts[other] for other in allowed[layer])
        known = declared(common + own) | set(NESTED.findall(own))
        foreign = {name: other for other in allowed if other not in allowed[layer] for name in offered(texts[other]) - known}
        for file, text in files[layer].items():
            for number, line in enumerate(text.splitlines(), 1):
                found += [f"{file}:{number}: {layer} may not use {name} of {foreign[name]}: move it down, or return what was found"
                          for name in NAME.findall(line) if name in foreign]
    return found


def import_faults() -> list[str]:
    layers = {target.name: target.parent.name for target in Path("Sources").glob("*/*")}
    if unknown := {one.name for one in Path("Sources").iterdir()} ^ set(IMPORTS):
        return [f"the folders of Sources and the layers in {__file__} differ in {', '.join(sorted(unknown))}"]
    found = []
    for target, layer in sorted(layers.items()):
        allowed = {"Core"} if target in ACTORS else IMPORTS[layer] | {layer}
        for file, text in code(Path("Sources", layer, target)).items():
            found += [f"{file}: {target} may not import {name}, which is in {layers[name]}"
                      for name in IMPORT.findall(text) if name in layers and layers[name] not in allowed]
            if layer != "Testing" and target != "holdfast-simulate":
                found += [f"{file}: {name} links ICU into the programs: import FoundationEssentials or Glibc"
                          for name in IMPORT.findall(text) if name in HEAVY]
    return found


if __name__ == "__main__":
    sys.exit("\n".join(import_faults() + faults()) or None)
