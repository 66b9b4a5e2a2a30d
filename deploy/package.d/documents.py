"""Copies the guide and what it links to into a package, with a pointer under each page name that earlier releases print.

    documents.py DIRECTORY
"""

import re
import shutil
import sys
from pathlib import Path

DEPLOY: Path = Path(__file__).resolve().parent.parent


def main() -> None:
    directory = Path(sys.argv[1])
    for folder in "guide", "handbook", "pictures", "examples", "monitoring":
        shutil.copytree(DEPLOY / folder, directory / folder)
    shutil.copy(DEPLOY / "plan.schema.json", directory)
    # Not symbolic links: the relative links of a page would break in another folder.
    for old, new in re.findall(r"\| `(.+)` \| .*\(\.\./(.+)\)", (DEPLOY / "guide/reference/moved-pages.md").read_text()):
        (directory / "guide" / old).write_text(f"This page has moved to [{new}]({new}).\n")


if __name__ == "__main__":
    main()
