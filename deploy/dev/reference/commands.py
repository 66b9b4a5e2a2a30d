"""The commands of the three programs, from their own help."""

import itertools
import json
import re
import subprocess
import sys
from collections import Counter
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from .markdown import escaped, link, table, wrapped

#: A command or an argument, as `--experimental-dump-help` describes it.
Described = dict[str, Any]
#: An argument as it is typed, and its meaning.
Row = tuple[str, str]

#: An option of at least this many commands is explained only once.
COMMON: int = 14


def subcommands(command: Described) -> list[Described]:
    return [one for one in command.get("subcommands", []) if one["shouldDisplay"] and one["commandName"] != "help"]


def descendants(command: Described) -> Iterator[Described]:
    for one in subcommands(command):
        yield one
        yield from descendants(one)


def title(command: Described) -> str:
    return " ".join([*command.get("superCommands", []), command["commandName"]])


def arguments(command: Described) -> list[Described]:
    return [one for one in command.get("arguments", []) if one["shouldDisplay"]
            and not (one["kind"] == "flag" and one["valueName"] in ("help", "version"))]


def typed(argument: Described) -> str:
    names: str = ", ".join(("--" if one["kind"] == "long" else "-") + one["name"] for one in argument.get("names", []))
    return names if argument["kind"] == "flag" else f"{names} {argument['valueName'].upper()}".strip()


def rows(command: Described) -> Iterator[Row]:
    """A flag and its opposite share a row."""
    for (_, abstract), group in itertools.groupby(arguments(command), lambda one: (one["kind"], one.get("abstract", ""))):
        alike: list[Described] = list(group)
        meaning: str = escaped(f"{abstract} {alike[0].get('discussion', '')}")
        if values := alike[0].get("allValues"):
            meaning += f" One of: {', '.join(values)}."
        if default := alike[0].get("defaultValue"):
            meaning += f" Default: `{default}`."
        yield f"`{', '.join(map(typed, alike))}`", meaning


def synopsis(command: Described) -> str:
    words: list[str] = [title(command)]
    for one in arguments(command):
        word: str = typed(one) + "..." * one["isRepeating"]
        if one["kind"] == "positional" or not one["isOptional"]:
            words.append(f"[{word}]" if one["isOptional"] else word)
    return " ".join(words + ["[OPTIONS]"] * (len(words) <= len(arguments(command))))


def paragraph(text: str) -> str:
    """Examples and lists keep their lines."""
    is_prose: bool = bool(re.search(r'[.:?]["\')]?$', text)) and not re.search(r"(?m)^[ #]", text)
    return wrapped(escaped(text)) if is_prose else f"```text\n{text}\n```"


def description(command: Described, common: list[Row]) -> Iterator[str]:
    yield wrapped(escaped(command.get("abstract", "")))
    if not subcommands(command):
        yield f"```text\n{synopsis(command)}\n```"
    yield from map(paragraph, filter(None, command.get("discussion", "").split("\n\n")))
    yield table(["command", "purpose"], [
        [link(one["commandName"], title(one)) + " (default)" * (one["commandName"] == command.get("defaultSubcommand")),
         escaped(one.get("abstract", ""))] for one in subcommands(command)
    ])
    yield table(["argument", "meaning"], [list(row) for row in rows(command) if row not in common])
    if shared := [f"`{row[0].strip('`').split()[0]}`" for row in rows(command) if row in common]:
        yield f"{link('Common options', f'Common options of {title(command).split()[0]}')}: {', '.join(shared)}."


def blocks(binaries: Path) -> Iterator[str]:
    for name in "holdfast", "holdfast-agent", "holdfast-controller":
        if not (binaries / name).is_file():
            sys.exit(f"{binaries} has no {name}: run deploy/generate-reference without arguments, which builds it")
        root: Described = json.loads(subprocess.check_output([binaries.resolve() / name, "--experimental-dump-help"]))["command"]
        uses: Counter[Row] = Counter(row for command in descendants(root) for row in rows(command))
        common: list[Row] = [row for row, count in uses.items() if count >= COMMON and row[0].startswith("`-")]
        yield f"## {name}"
        yield from description(root, [])
        if common:
            yield f"### Common options of {name}"
            yield table(["option", "meaning"], [list(row) for row in common])
        for command in descendants(root):
            yield f"{'###' if command in subcommands(root) else '####'} {title(command)}"
            yield from description(command, common)
