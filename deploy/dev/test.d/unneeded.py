"""Prints the test files of a suite that one test does not need: unneeded.py FOLDER TEST.

Compiling all of a large suite takes minutes, and a change to the interface of its module repeats that.
"""

import re
import sys
from pathlib import Path

DECLARATION: str = r"(?:@\w+(?:\(.*\))? |(?!private |fileprivate )\w+ )*?(?:struct|class|enum|actor|protocol|typealias|func|var|let) (\w+)"
EXTENSION: re.Pattern[str] = re.compile(r"^extension .*?^\}", re.MULTILINE | re.DOTALL)
#: Conformances, initialisers, subscripts and operators, which other files can use without naming them.
UNNAMED: re.Pattern[str] = re.compile(r"^extension [\w.]+:|^(?:    )?(?:convenience |static )?(?:init\b|subscript\b|func \W)", re.MULTILINE)


def is_used(text: str, words: set[str]) -> bool:
    """Whether code that has these words may use a declaration of this file."""
    extensions = "\n".join(EXTENSION.findall(text))
    names = re.findall(f"(?m)^{DECLARATION}", text) + re.findall(f"(?m)^    {DECLARATION}", extensions)
    return "@Test" not in text or bool(UNNAMED.search(extensions)) or not words.isdisjoint(names)


def main() -> int:
    folder, test = sys.argv[1:]
    unneeded: dict[Path, str] = {file: file.read_text() for file in sorted(Path(folder).rglob("*.swift"))}
    name = re.split("[/(]", test)[0]
    needed = [file for file, text in unneeded.items() if re.search(rf"\b(struct|class|enum|extension|func) {re.escape(name)}", text)]
    if not needed:
        print(f"deploy/test: no type or function in {folder} starts with '{name}': check the spelling", file=sys.stderr)
        return 2
    words: set[str] = set()
    while needed:
        for file in needed:
            words.update(re.findall(r"\w+", unneeded.pop(file)))
        needed = [file for file, text in unneeded.items() if is_used(text, words)]
    print(*unneeded, sep="\n")
    return 0


if __name__ == "__main__":
    sys.exit(main())
