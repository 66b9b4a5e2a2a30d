"""The versions that the suite requires, so that no scenario passes with an older program by accident."""

import re

from testbed.support.answer import expect

#: Only this release series will do: MariaDB's numbers, for example, are higher than MySQL's.
SERIES: dict[str, tuple[int, ...]] = {
    "PostgreSQL": (18,), "MySQL": (8, 4), "MariaDB": (11, 8), "Compose": (5,), "etcd": (3, 5), "Patroni": (4, 1),
}
#: Any later release will do too.
MINIMUM: dict[str, tuple[int, ...]] = {"restic": (0, 18), "pgBackRest": (2, 55), "Docker": (26,)}


def expect_version(program: str, *reports: str) -> None:
    """Checks and prints the first number in each report. A report comes from a running server, or from a backup's metadata."""
    expect(reports, f"{program} has reported its version")
    wanted: tuple[int, ...] = (SERIES | MINIMUM)[program]
    for report in sorted(set(reports)):
        number: str = next(iter(re.findall(r"\d+(?:\.\d+)*", report)), "0")
        found: tuple[int, ...] = tuple(map(int, number.split(".")))
        expect(found[:len(wanted)] == wanted if program in SERIES else found >= wanted,
               f"{program} is {'.'.join(map(str, wanted))}{' or later' * (program in MINIMUM)}; it reports {report.strip()!r}")
        print(program, number)
