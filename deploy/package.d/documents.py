"""Copies the guide and what it links to into a package.

    documents.py DIRECTORY
"""

import shutil
import sys
from pathlib import Path

DEPLOY: Path = Path(__file__).resolve().parent.parent


def main() -> None:
    directory = Path(sys.argv[1])
    for folder in "guide", "handbook", "pictures", "examples", "monitoring":
        shutil.copytree(DEPLOY / folder, directory / folder)
    shutil.copy(DEPLOY / "plan.schema.json", directory)


if __name__ == "__main__":
    main()
