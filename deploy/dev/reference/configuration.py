"""The configuration keys. Their names, types and default values come from the sources, and their meanings from keys.toml."""

import re
import sys
import tomllib
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from . import source
from .markdown import link, table

#: An entry of keys.toml, by its heading.
Sections = dict[str, dict[str, Any]]

VALUES: dict[str, str] = {
    "String": "text", "Int": "number", "UInt16": "number", "Bool": "boolean", "JSON": "map", "ConfiguredPath": "path",
    "ConfiguredCommand": "command", "ConfiguredDuration": "duration", "SSHDestination": "text", "Kind": "text", "Isolation": "text",
}

ALIASES: dict[str, str] = {"Backup": "BackupDefinition", "BackupDefinition.Bucket": "SideBySide<BucketDefinition, AWSServiceDefinition>"}


def value(kind: str, sections: Sections) -> str:
    """A Swift type as users know it. A struct without a section is an error, so that none is forgotten."""
    kind = ALIASES.get(kind, kind)
    if collection := re.fullmatch(r"\[(\w+: )?(.*)\]", kind):
        return f"{'map' if collection[1] else 'list'} of {value(collection[2], sections)}"
    if pair := re.fullmatch(r"SideBySide<(\w+), (\w+)>", kind):
        return f"{value(pair[1], sections)} and {value(pair[2], sections)}"
    for heading, section in sections.items():
        if kind in (name.split(".")[-1] for name in section["types"]):
            return link(heading.lstrip("# "), heading.lstrip("# "))
    if kind.endswith(("ID", "Name")):
        return "name"
    return VALUES.get(kind) or sys.exit(f"deploy/dev/reference/keys.toml: add a section for the type {kind}")


def rows(heading: str, sections: Sections) -> Iterator[list[str]]:
    section: dict[str, Any] = sections[heading]
    kinds: dict[str, str] = {key: kind for name in section["types"] for key, kind in source.keys(source.body(name)).items()}
    if "BackupDefinition" in section["types"]:
        engines: dict[str, str] = {other["types"][0]: other["engine"] for other in sections.values() if "engine" in other}
        kinds |= {engines.get(name, name): f"{name}?" for name in re.findall(r"struct (\w+): DatabaseKind", source.everything())}
    if different := set(kinds) ^ set(section["keys"]):
        sys.exit(f"deploy/dev/reference/keys.toml: '{heading}' and the code differ in these keys: {', '.join(sorted(different))}")
    for key, described in section["keys"].items():
        meaning, _, default = re.sub(r"<<(.+?)>>", lambda place: f"`{source.literal(place[1])}`", described).partition(" | ")
        yield [f"`{key}`", value(kinds[key].rstrip("?"), sections), default or ("" if kinds[key].endswith("?") else "required"), meaning]


def blocks() -> Iterator[str]:
    sections: Sections = tomllib.loads(Path(__file__).with_name("keys.toml").read_text())
    yield " ·\n".join(link(heading[3:], heading[3:]) for heading in sections if heading.startswith("## "))
    for heading, section in sections.items():
        yield heading
        yield section["text"].strip()
        yield table(["key", "value", "default", "meaning"], list(rows(heading, sections)))
