"""The Markdown that the reference pages share."""

import re
import textwrap


def table(head: list[str], rows: list[list[str]]) -> str:
    """Empty without rows."""
    lines: list[list[str]] = [head, ["---"] * len(head), *rows] if rows else []
    return "\n".join("| " + " | ".join(cell.replace("|", "\\|") for cell in line) + " |" for line in lines)


def escaped(text: str) -> str:
    """Plain text on one line."""
    return re.sub(r"[*<\\]", r"\\\g<0>", " ".join(text.split()))


def wrapped(text: str) -> str:
    return textwrap.fill(text, 120, break_long_words=False, break_on_hyphens=False)


def link(text: str, heading: str) -> str:
    """To a heading on the same page."""
    anchor: str = re.sub(r"[^\w -]", "", heading.lower()).replace(" ", "-")
    return f"[{text}](#{anchor})"
