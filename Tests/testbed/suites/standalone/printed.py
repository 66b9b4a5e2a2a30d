"""Finds the commands in a text, and checks them against the grammar that the programs' own parser reports."""

import json
import re
import shlex
import subprocess
from collections.abc import Iterator
from dataclasses import dataclass
from functools import cache
from pathlib import Path

WORD = r"""(?:'[^'\n]*'|"[^"\s][^"\n]*"(?!\w)|\\'|[^\s'"\\;,:.()`|&<>·]|[,:.](?=[\w/.]))+"""
COMMAND = re.compile(rf"(?<![\w./=-])(?=(holdfast(?:-agent)?)((?: {WORD})+))")
#: Words that continue a sentence after the name of a command.
PROSE = {"a", "afterwards", "again", "also", "and", "does", "first", "for", "has", "if", "in", "instead", "is", "later", "lists", "moves", "names", "of",
         "on", "or", "prints", "reads", "run", "says", "shows", "then", "to", "where", "while", "with", "would"}


@cache
def grammar(program: Path, *words: str) -> dict:
    dump = subprocess.run([program, *words, "--experimental-dump-help"], capture_output=True, check=True, text=True)
    return json.loads(dump.stdout)["command"]


@dataclass
class Printed:
    text: str
    #: The program and its subcommands.
    path: list[str]
    positionals: list[str]
    options: dict[str, str]
    accepted: set[str]
    unknown: list[str]
    missing: list[str]
    ends_clause: bool

    @property
    def defect(self) -> str:
        """A sentence may refer to a command without its arguments."""
        if self.unknown:
            return f"has the unknown {self.unknown}"
        return f"lacks {self.missing}" if self.missing and self.positionals and self.ends_clause else ""


def commands(text: str, binaries: Path) -> Iterator[Printed]:
    for match in COMMAND.finditer(text):
        path: list[str] = [match[1]]
        words: list[str] = shlex.split(match[2])
        if path == ["holdfast"] and words[0] == "agent":
            path.append(words.pop(0))
        root: dict = grammar(binaries / "-".join(path))
        node: dict = root
        while words and (child := subcommand(node, words[0])):
            node = child
            path.append(words.pop(0))
        if node is not root:
            yield parse(match[1] + match[2], path, subcommand(node, node.get("defaultSubcommand", "")) or node, words)


def subcommand(node: dict, name: str) -> dict | None:
    return next((child for child in node.get("subcommands", []) if child["commandName"] == name), None)


def parse(text: str, path: list[str], node: dict, words: list[str]) -> Printed:
    arguments: list[dict] = node.get("arguments", [])
    named: dict[str, dict] = {f"--{name['name']}": argument for argument in arguments for name in argument.get("names", [])}
    places: list[dict] = [argument for argument in arguments if argument["kind"] == "positional" and argument["shouldDisplay"]]
    positionals: list[str] = []
    options: dict[str, str] = {}
    while words and (words[0].startswith("--") or places and words[0] not in PROSE):
        word: str = words.pop(0)
        if word.startswith("--"):
            name, sign, value = word.partition("=")
            options[name] = words.pop(0) if words and not sign and named.get(name, {}).get("kind") == "option" else value
        else:
            positionals.append(word)
            places.pop(0)
    given: list[dict | None] = [named.get(name) for name in options]
    missing: list[str] = [argument["valueName"] for argument in [*places, *named.values()] if not argument["isOptional"] and argument not in given]
    unknown: list[str] = [name for name in options if name not in named]
    if node.get("subcommands") and words and words[0].islower() and words[0] not in PROSE:
        unknown.append(words[0])
    return Printed(text, path, positionals, options, set(named), unknown, missing, ends_clause=not words)


def standalone_defects(typed: str, output: str, binaries: Path) -> Iterator[str]:
    """Why the commands that a standalone command has printed would not work on its plan and journal."""
    if not COMMAND.search(output) or "Usage:" in output:
        return
    origins: list[Printed] = list(commands(typed, binaries))
    if len(origins) != 1 or "--plan" not in origins[0].accepted:
        return
    for command in commands(output, binaries):
        defect: str = command.defect
        if command.path[0] == "holdfast-agent":
            defect = "needs a program that is not installed"
        elif command.path[1] == "agent" and "--config" not in command.options:
            defect = "lacks --config"
        elif "--ca" in command.accepted and not command.missing and "--help" not in command.options:
            if not any(word.endswith(".yaml") for word in [*command.positionals[:1], command.options.get("--plan", "")]):
                defect = "needs a cluster"
            elif command.options.get("--state-dir") != origins[0].options.get("--state-dir"):
                defect = "uses another journal"
        if defect:
            yield f"`{command.text}` {defect}"
