"""Checks the links and anchors of the README, the guide and the handbook, and the pages that programs and packages name.

    python3 deploy/dev/lint.d/links.py [PAGE]...    with pages, only the links on those
"""

import re
import sys
from collections.abc import Iterator
from functools import cache
from pathlib import Path

GUIDE: Path = Path("deploy/guide")
HANDBOOK: Path = Path("deploy/handbook")
#: What users see of these may name a page, by its path in the guide.
SHIPPED: tuple[str, ...] = ("Sources/**/*.swift", "deploy/examples/**/*", "deploy/monitoring/*", "deploy/package.d/Dockerfile",
                            "deploy/package.d/holdfast*/*", "deploy/chart/**/*", "deploy/systemd/*")
LINK: re.Pattern[str] = re.compile(r'(?:\]\(|\b(?:src|href)="|^\[[^\]]+\]: +)([^)"\s]+)')
#: A page, and perhaps one of its headings before it: `"Without bundles" in integrations/applications.md`.
MENTION: re.Pattern[str] = re.compile(r'(?:"([\w ]+)\\?" in )?([\w./-]*\w\.md)\b(?:#([\w-]+))?')
#: Files of users, such as runbook.md, are named without any of these.
ABOUT_THE_GUIDE: re.Pattern[str] = re.compile(r"guide|\b[Ss]ee |\]\(|\w/[\w-]+\.md")


def prose(page: Path) -> Iterator[tuple[int, str]]:
    """The lines outside code blocks, with their numbers."""
    fence: str = ""
    for number, line in enumerate(page.read_text().splitlines(), 1):
        if fence:
            fence = "" if line.strip().startswith(fence) else fence
        elif opening := re.match(r"\s*(`{3,})[^`]*$", line):
            fence = opening[1]
        else:
            yield number, line


def anchor_of(heading: str) -> str:
    """As GitHub makes it."""
    return re.sub(r"\]\([^)]*\)|[^\w -]", "", heading.strip().lower()).replace(" ", "-")


@cache
def anchors(page: Path) -> set[str]:
    names: list[str] = [anchor_of(line.lstrip("#")) for _, line in prose(page) if re.match("#+ ", line)]
    return {f"{name}-{earlier}" if (earlier := names[:index].count(name)) else name for index, name in enumerate(names)}


def fault(file: Path, anchor: str) -> str | None:
    if not file.exists():
        return "there is no such file"
    if anchor and file.suffix == ".md" and anchor not in anchors(file.resolve()):
        return "that page has no such heading"
    return None


def broken_links(page: Path) -> Iterator[str]:
    for number, line in prose(page):
        for link in LINK.findall(re.sub(r"`[^`]*`", "", line)):
            path, _, anchor = link.partition("#")
            if ":" not in path and (reason := fault(page.parent / path if path else page, anchor)):
                yield f"{page}:{number}: {link}: {reason}"


def broken_mentions(file: Path) -> Iterator[str]:
    for number, line in enumerate(file.read_text(errors="replace").splitlines(), 1):
        if ".md" not in line or not ABOUT_THE_GUIDE.search(line):
            continue
        for heading, path, anchor in MENTION.findall(line):
            page: Path = Path(path) if path.startswith("deploy/") else GUIDE / path.split("guide/")[-1].removeprefix("../")
            if reason := fault(page, anchor or anchor_of(heading)):
                yield f"{file}:{number}: {page}: {reason}"


def unlisted(folder: Path) -> list[str]:
    index: Path = folder / "README.md"
    listed: set[Path] = {index} | {folder / link.partition("#")[0] for link in LINK.findall(index.read_text())}
    return [f"{index}: it has no link to {page}" for page in sorted(folder.rglob("*.md")) if page not in listed]


def faults(chosen: list[Path]) -> Iterator[str]:
    for page in chosen or [Path("README.md"), *sorted(GUIDE.rglob("*.md")), *sorted(HANDBOOK.rglob("*.md"))]:
        yield from broken_links(page)
    if not chosen:
        yield from unlisted(GUIDE) + unlisted(HANDBOOK)
        for file in sorted(file for pattern in SHIPPED for file in Path().glob(pattern) if file.is_file()):
            yield from broken_mentions(file)


if __name__ == "__main__":
    sys.exit("\n".join(faults([Path(name) for name in sys.argv[1:]])) or None)
