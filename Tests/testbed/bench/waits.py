"""Everything that a user waits for, from the command to the result, on a small and a large input, in one table."""

import argparse
from collections.abc import Callable
from typing import Any

from testbed.bench import one_server
from testbed.bench.kinds import KINDS
from testbed.bench.restore import positive
from testbed.bench.runs import apart

SUBJECTS: list[str] = [*KINDS, "compose", "cluster"]
SIZES: tuple[str, ...] = ("small", "large")
#: The least that these benchmarks can set up.
SMALL_COMPOSE_MB: int = 30
SMALL_CLUSTER: tuple[int, int] = (1, 6)


def add_command(commands: Any) -> None:
    one = commands.add_parser("waits", help="each command, API route and console page, beside the same work by hand")
    one.add_argument("--only", choices=SUBJECTS, nargs="+", default=SUBJECTS)
    one.add_argument("--inputs", choices=SIZES, nargs="+", default=SIZES)
    one.add_argument("--size", type=positive, default=1000, metavar="MB", help="of the large data")
    one.add_argument("--applications", type=positive, default=200, help="of the large cluster")
    one.add_argument("--agents", type=positive, default=1000, help="of the large cluster")
    one.add_argument("--runs", type=positive, default=3)
    one.set_defaults(measure=measure)


def rows(chosen: argparse.Namespace, subject: str, is_large: bool) -> list[dict[str, Any]]:
    if subject == "cluster":
        applications, agents = (chosen.applications, chosen.agents) if is_large else SMALL_CLUSTER
        found = apart(chosen, "cluster_waits.py", "--applications", applications, "--agents", agents, "--runs", chosen.runs)["rows"]
        return [{"work": f"{row['interface']}: {row['work']}", "seconds": row["seconds"]} for row in found]
    if subject == "compose":
        runs = apart(chosen, "compose.py", "--megabytes", chosen.size if is_large else SMALL_COMPOSE_MB, "--runs", chosen.runs)
        median = {name: sorted(samples)[len(samples) // 2] for name, samples in runs.items()}
        return [{"work": "backup under load", "seconds": median["backup"]},
                {"work": "recover", "seconds": median["holdfast"], "by_hand": median["by_hand"]}]
    return one_server.rows(subject, chosen.binaries, chosen.size if is_large else 0, chosen.runs)


def measure(chosen: argparse.Namespace) -> tuple[dict[str, Any], Callable[[dict[str, Any]], None]]:
    table: dict[tuple[str, str], dict[str, Any]] = {}
    for subject in chosen.only:
        for size in chosen.inputs:
            for row in rows(chosen, subject, size == "large"):
                work = row.pop("work")
                table.setdefault((subject, work), {"subject": subject, "work": work})[size] = row
    return {"size_mb": chosen.size, "runs": chosen.runs, "rows": list(table.values())}, report


def report(facts: dict[str, Any]) -> None:
    print(f"median seconds of {facts['runs']} runs; the large data has {facts['size_mb']} MB\n")
    print("| Subject | Work | Small | By hand | Large | By hand |\n" + "| --- " * 6 + "|")
    for row in facts["rows"]:
        figures = [row.get(size, {}).get(column) for size in SIZES for column in ("seconds", "by_hand")]
        print(f"| {row['subject']} | {row['work']} | " + " | ".join("" if one is None else f"{one:.2f}" for one in figures) + " |")
    if peak := max(row.get(size, {}).get("mb", 0) for row in facts["rows"] for size in SIZES):
        print(f"\nOn a single server, no process of Holdfast has used more than {peak:.0f} MB.")
