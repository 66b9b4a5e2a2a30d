"""Writes or checks the generated part of the reference pages; deploy/generate-reference starts this."""

import argparse
import difflib
import sys
from collections.abc import Iterator
from pathlib import Path

from . import commands, configuration, metrics
from .source import ROOT

#: The introduction above it is edited in the page itself.
MARKER: str = "<!-- deploy/generate-reference writes the rest of this page. -->\n"


def main() -> int:
    parser = argparse.ArgumentParser(prog="deploy/generate-reference")
    parser.add_argument("--binaries", type=Path, required=True)
    parser.add_argument("--check", action="store_true")
    chosen: argparse.Namespace = parser.parse_args()
    is_stale: bool = False
    pages: dict[str, Iterator[str]] = {
        "cli": commands.blocks(chosen.binaries), "configuration": configuration.blocks(), "metrics": metrics.blocks(),
    }
    for name, blocks in pages.items():
        page: Path = ROOT / f"deploy/guide/reference/{name}.md"
        old: str = page.read_text()
        new: str = old.partition(MARKER)[0] + MARKER + "".join(f"\n{block}\n" for block in blocks if block)
        if not chosen.check:
            page.write_text(new)
        elif old != new:
            print(*difflib.unified_diff(old.splitlines(), new.splitlines(), "the page", "the code", n=0, lineterm=""), sep="\n")
            print(f"{page.relative_to(ROOT)} is out of date: run deploy/generate-reference --binaries {chosen.binaries}")
            is_stale = True
    return int(is_stale)


if __name__ == "__main__":
    sys.exit(main())
