"""The samples, and the comparison with what the release that wrote them answered.

`samples/FORMAT` has the time at which the format's samples were complete in `date`, each sample's files in `NAME.tar.xz`, and the
recorded answers in `NAME-answers`. An archive keeps modes and times, and is safe from a search and replace. Never change one.
"""

import json
from collections.abc import Iterator
from dataclasses import dataclass
from datetime import datetime
from pathlib import Path
from typing import Any

from testbed.support.programs import Failure, run

SAMPLES: Path = Path(__file__).with_name("samples")
#: These depend on the time of the query, or are prose that a later release may reword.
VOLATILE: frozenset[str] = frozenset({"listedAt", "isOverdue", "evidence", "covers"})


@dataclass(frozen=True)
class Sample:
    folder: Path
    name: str

    def __str__(self) -> str:
        return f"format {self.folder.name}"

    @property
    def date(self) -> float:
        return datetime.fromisoformat((self.folder / "date").read_text().strip()).timestamp()

    def unpack(self, directory: Path) -> None:
        directory.mkdir(parents=True, exist_ok=True)
        run("tar", "-xf", self.folder / f"{self.name}.tar.xz", "-C", directory)

    def answer(self, name: str) -> Any:
        return json.loads((self.folder / f"{self.name}-answers/{name}.json").read_text())

    def expect(self, what: str, recorded: Any, found: Any) -> None:
        if lines := list(differences(recorded, found, "")):
            raise Failure("\n  ".join([f"{self}: {what} differs from the record", *lines]))


def samples(name: str) -> list[Sample]:
    """The sample of that name in each format that has it."""
    if not (archives := sorted(SAMPLES.glob(f"*/{name}.tar.xz"))):
        raise Failure(f"no folder of {SAMPLES} has {name}.tar.xz")
    return [Sample(archive.parent, name) for archive in archives]


def differences(recorded: Any, found: Any, path: str) -> Iterator[str]:
    """A later release may add keys to an object. It may not add items to a list."""
    if isinstance(recorded, dict) and isinstance(found, dict):
        for key in sorted(recorded.keys() - VOLATILE):
            yield from differences(recorded[key], found.get(key), f"{path}.{key}")
    elif isinstance(recorded, list) and isinstance(found, list) and len(recorded) == len(found):
        for index, (old, new) in enumerate(zip(recorded, found)):
            yield from differences(old, new, f"{path}[{index}]")
    elif recorded != found:
        yield f"{path or '.'}: expected {recorded!r}, found {found!r}"
