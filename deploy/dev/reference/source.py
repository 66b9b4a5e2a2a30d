"""Reads keys and literals from the Swift sources. It relies on the layout that `swift format` enforces."""

import re
import sys
import textwrap
from functools import cache
from pathlib import Path

ROOT: Path = Path(__file__).resolve().parents[3]
LITERAL: str = r'\s*(?:"([^"]*)"|(?:\w+\(|Duration)?\.(seconds|milliseconds)\((\d+)\)|(\d+|true|false)\b|\.(\w+)$)'


@cache
def files() -> dict[Path, str]:
    return {file.relative_to(ROOT): file.read_text() for file in sorted(ROOT.glob("Sources/**/*.swift"))}


@cache
def everything() -> str:
    return "".join(files().values())


def body(name: str) -> str:
    """The members of a struct such as `RDSDefinition.Source`, unindented."""
    text: str = everything()
    for part in name.split("."):
        # The search is much faster without an anchor at its start.
        found: list[str] = [match[1] or match[2] for match in re.finditer(rf"struct {part}\b.*?\{{(?: (.*) \}}\n|\n((?: .*\n|\n)*))", text)
                            if text[text.rfind("\n", 0, match.start()) + 1] != " "]
        if len(found) != 1:
            sys.exit(f"deploy/dev/reference/keys.toml: Sources has {len(found)} structs named {name}")
        text = textwrap.dedent(found[0])
    return text


def keys(members: str) -> dict[str, str]:
    """The keys that a Codable struct with these members reads, each with its Swift type."""
    aliases: dict[str, str] = dict(re.findall(r"typealias (\w+) = (.*)", members))
    stored: dict[str, str] = {
        name: re.sub(r"\w+", lambda word: aliases.get(word[0], word[0]), kind)
        for name, kind in re.findall(r"(?m)^(?:(?:package|private|fileprivate)(?:\(set\))? )*(?:var|let) (\w+): ([^{\n]+)$", members)
    }
    coding: re.Match[str] | None = re.search(r"(?m)^(?:\w+ )?enum CodingKeys\b.*?\{([^}]*)\}", members)
    if not coding:
        return stored
    return {key or name: stored[name] for name, key in re.findall(r'(?:case|,)\s+(\w+)(?: = "(\w+)")?', coding[1])}


def literal(place: str) -> str:
    """The value that follows some code, as users write it. `place` is the name of a file without `.swift`, a colon, and that code."""
    name, _, code = place.partition(": ")
    text: str = "".join(text for file, text in files().items() if file.stem == name)
    values: set[str] = {
        string + amount + {"": "", "seconds": "s", "milliseconds": "ms"}[unit] + plain + case
        for string, unit, amount, plain, case in re.findall(r"\s+".join(map(re.escape, code.split())) + LITERAL, text, re.MULTILINE)
    }
    if len(values) != 1:
        sys.exit(f"deploy/dev/reference/keys.toml: {len(values)} values follow `{code}` in {name}.swift: say where that default is now")
    return values.pop()
