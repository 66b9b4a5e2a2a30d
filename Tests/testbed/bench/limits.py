"""How the cost of a command grows with its input: each is run at a usual size, and at ten times that."""

import argparse
import json
import os
import statistics
import subprocess
import tempfile
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any, NamedTuple

from testbed.bench.restore import positive
from testbed.support.answer import expect
from testbed.support.programs import run

FACTOR: int = 10
LINT: list[str] = ["plan", "lint", "shop.yaml"]
RUN: list[str] = ["run", "shop.yaml", "go"]


def chain(_: str, root: Path, count: int, script: str = "true") -> None:
    """Each step needs the one before it, and uses an output of the first."""
    steps: list[dict[str, Any]] = [{"id": "s0", "uses": "hook", "with": {"hook": "work"}, "outputs": ["host"], "timeout": "10m"}]
    steps += [{"id": f"s{index}", "uses": "hook", "needs": f"s{index - 1}",
               "with": {"hook": "work", "parameters": {"host": "{{steps.s0.outputs.host}}"}}} for index in range(1, count)]
    plan: dict[str, Any] = {"version": 1, "application": "shop", "objectives": {"rto": "24h"},
                            "regions": {"home": {"role": "active"}}, "scenarios": {"go": {"runbook": steps}}}
    (root / "shop.yaml").write_text(json.dumps(plan))
    (root / "shop.commands.yaml").write_text(json.dumps({"hooks": {"work": {"run": f"{script}; echo ::output host=db"}}}))


def unknown_keys(_: str, root: Path, count: int) -> None:
    (root / "shop.yaml").write_text("".join(f"message_{index}: some text\n" for index in range(count)))


def output(holdfast: str, root: Path, lines: int) -> None:
    chain(holdfast, root, 1, f"seq -f 'restoring the table orders_%.0f' {lines}")


def journal(holdfast: str, root: Path, runs: int) -> None:
    chain(holdfast, root, 5)
    for _ in range(runs):
        run(holdfast, "run", root / "shop.yaml", "go")


def oversized(holdfast: str, root: Path, megabytes: int) -> None:
    chain(holdfast, root, 1)
    os.truncate(root / "shop.commands.yaml", megabytes << 20)


class Case(NamedTuple):
    label: str
    size: int
    create: Callable[[str, Path, int], None]
    command: list[str]
    refusal: str = ""


CASES: dict[str, Case] = {
    "keys": Case("lint, unknown keys", 500, unknown_keys, LINT, "unknown key"),
    "lint": Case("lint, chained steps", 100, chain, LINT),
    "run": Case("run, chained steps", 50, chain, RUN),
    "output": Case("run, lines of hook output", 100_000, output, RUN),
    "journal": Case("run, earlier runs in the journal", 12, journal, RUN),
    "oversized": Case("refusal, MB of commands file", 50, oversized, RUN, "is larger than"),
}


def add_command(commands: Any) -> None:
    one = commands.add_parser("limits", help="inputs of a usual size, and of ten times that")
    one.add_argument("--runs", type=positive, default=3)
    one.add_argument("--only", nargs="+", choices=list(CASES), default=list(CASES))
    one.set_defaults(measure=measure)


def sample(holdfast: str, case: Case, files: Path) -> dict[str, float]:
    """Works on a copy, so that no sample lengthens the journal of the next."""
    with tempfile.TemporaryDirectory(dir=files.parent) as copy, tempfile.TemporaryFile() as log:
        run("cp", "-a", f"{files}/.", copy)
        begin: float = time.monotonic()
        process = subprocess.Popen([holdfast, *case.command], cwd=copy, stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        _, status, usage = os.wait4(process.pid, 0)
        seconds: float = time.monotonic() - begin
        process.returncode = os.waitstatus_to_exitcode(status)
        log.seek(max(log.seek(0, os.SEEK_END) - 2000, 0))
        end: str = log.read().decode(errors="replace")
    expect(process.returncode == (1 if case.refusal else 0) and case.refusal in end, f"{case.label} ends as planned, not with: {end}")
    return {"seconds": seconds, "processor_seconds": usage.ru_utime + usage.ru_stime, "mb": usage.ru_maxrss / 1024}


def compare(holdfast: str, case: Case, runs: int) -> dict[str, Any]:
    sizes: list[int] = [case.size, FACTOR * case.size]
    with tempfile.TemporaryDirectory(dir="/var/tmp") as directory:
        roots: list[Path] = [Path(directory, str(size)) for size in sizes]
        for size, root in zip(sizes, roots):
            root.mkdir()
            case.create(holdfast, root, size)
        rounds: list[list[dict[str, float]]] = [[sample(holdfast, case, root) for root in roots] for _ in range(runs)]
    return {"sizes": sizes} | {
        cost: [round(statistics.median(one[cost] for one in samples), 3) for samples in zip(*rounds)] for cost in rounds[0][0]}


def measure(chosen: argparse.Namespace) -> tuple[dict[str, Any], Callable[[dict[str, Any]], None]]:
    return {"cases": {name: compare(f"{chosen.binaries}/holdfast", CASES[name], chosen.runs) for name in chosen.only}}, report


def report(facts: dict[str, Any]) -> None:
    print(f"\n  {'medians':<34}{'size':>10}{'seconds':>9}{'processor':>11}{'ratio':>7}{'MB':>6}")
    for name, found in facts["cases"].items():
        for size, seconds, used, megabytes in zip(found["sizes"], found["seconds"], found["processor_seconds"], found["mb"]):
            ratio: float = used / found["processor_seconds"][0]
            print(f"  {CASES[name].label:<34}{size:10,}{seconds:9.2f}{used:11.2f}{ratio:7.1f}{megabytes:6.0f}")
