"""Draws worlds, has each live its day, and shrinks those that break a rule; deploy/habits starts this."""

import argparse
import ast
import json
import secrets
import shutil
import signal
import subprocess
import sys
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor, as_completed
from dataclasses import dataclass
from pathlib import Path

from testbed.paths import BUILD
from testbed.suites.variants.rules import RULES
from testbed.suites.variants.variant import draw, known
from testbed.support.apart import BOUND, remove
from testbed.support.programs import NEEDS_PROGRAMS

HERE = Path(__file__).parent
INCIDENTS = HERE.parent / "incidents"
#: What worlds leave that have failed.
KEPT = BUILD / "habits"
#: Debian's own, which has Debian's modules.
PYTHON = "/usr/bin/python3"
#: In seconds: a day that takes longer hangs.
LONGEST = 900


@dataclass
class Outcome:
    habits: list[str]
    seconds: float
    #: The number of the rule that is broken; none where the world could not be made.
    rule: int | None = None
    reason: str = ""
    #: What this machine lacks for the world.
    lacks: str = ""
    #: What people read in a night, and when.
    read: str = ""


class Swarm:
    def __init__(self, binaries: str, shrinks: bool, are_nights: bool) -> None:
        self.binaries, self.shrinks = binaries, shrinks and not are_nights
        #: What lives a world, and the option that asks for it.
        self.program, self.option = (INCIDENTS / "runner.py", "--troubles") if are_nights else (HERE / "lifecycle.py", "--only")
        self.days: set[subprocess.Popen[str]] = set()
        self.is_over = False

    def live(self, name: str, habits: list[str]) -> Outcome:
        directory, began = Path(tempfile.mkdtemp(prefix="holdfast-habits-")), time.monotonic()
        day = subprocess.Popen([*BOUND, PYTHON, "-B", self.program, self.binaries, directory, *habits], text=True,
                               stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        self.days.add(day)
        try:
            said = day.communicate(timeout=LONGEST)[0]
            told = json.loads(said.splitlines()[-1]) if day.returncode == 0 else {"reason": said}
        except subprocess.TimeoutExpired:
            told = {"reason": f"the day takes longer than {LONGEST} s"}
        finally:
            day.kill()
            day.wait()
            self.days.remove(day)
        if "reason" in told and not self.is_over:
            remove(KEPT / name)
            shutil.copytree(directory, KEPT / name, ignore=shutil.ignore_patterns("disks"))
        remove(directory)
        return Outcome(habits, time.monotonic() - began, **told)

    def shrink(self, name: str, failed: Outcome) -> list[str]:
        """The fewest of its habits with which the same rule is broken."""
        fewest = failed.habits
        for habit in failed.habits:
            rest = [one for one in fewest if one != habit]
            if not self.is_over and (tried := self.live(f"{name}-shrunk", rest)).reason and tried.rule == failed.rule:
                fewest = rest
        return fewest

    def judge(self, name: str, habits: list[str]) -> Outcome:
        outcome = self.live(name, habits)
        state = "FAILED" if outcome.reason else "skipped" if outcome.lacks else "ok"
        title = name if habits == [name] else f"{name}: {', '.join(habits) or 'no habit'}"
        lines = [f"{state:<8}{outcome.seconds:5.0f} s  {title}", *outcome.lacks.splitlines(), *outcome.read.splitlines()]
        if outcome.reason:
            lines += [f"rule {outcome.rule}: {RULES[outcome.rule]}"] if outcome.rule else []
            fewest = self.shrink(name, outcome) if self.shrinks else habits
            lines += [*outcome.reason.splitlines(), f"its diary: {KEPT / name / 'diary'}"]
            lines += [f"again: deploy/habits {self.option} {' '.join(fewest)}"]
        if not self.is_over:
            print("\n    ".join(lines), flush=True)
        return outcome

    def run(self, worlds: dict[str, list[str]], at_once: int) -> list[Outcome]:
        with ThreadPoolExecutor(at_once) as pool:
            try:
                return [one.result() for one in as_completed([pool.submit(self.judge, *world) for world in worlds.items()])]
            except BaseException:
                self.is_over = True
                pool.shutdown(wait=False, cancel_futures=True)
                for day in list(self.days):
                    day.kill()
                raise


def positive(text: str) -> int:
    if not text.isdigit() or int(text) < 1:
        raise argparse.ArgumentTypeError(f"{text} is not a number from 1 on")
    return int(text)


def habit_name(text: str) -> str:
    if (name := Path(text).stem) not in known():
        raise argparse.ArgumentTypeError(f"there is no habit {text}; deploy/habits --list has all")
    return name


def troubles() -> list[str]:
    """Without running them, as with habits."""
    module = ast.parse((INCIDENTS / "catalog.py").read_text())
    return [one.name for one in module.body if isinstance(one, ast.FunctionDef)]


def trouble_name(text: str) -> str:
    if text not in troubles():
        raise argparse.ArgumentTypeError(f"there is no trouble {text}; there are {', '.join(troubles())}")
    return text


def arguments() -> argparse.Namespace:
    options = argparse.ArgumentParser(prog="deploy/habits")
    which = options.add_mutually_exclusive_group()
    which.add_argument("--list", action="store_true")
    which.add_argument("--only", nargs="*", type=habit_name, metavar="NAME")
    which.add_argument("--troubles", nargs="*", type=trouble_name, metavar="NAME")
    which.add_argument("--seed", type=positive, metavar="N")
    options.add_argument("--runs", type=positive, default=1, metavar="N")
    options.add_argument("--at-once", type=positive, default=1, metavar="N")
    options.add_argument("--no-shrink", action="store_true")
    options.add_argument("--binaries", help=argparse.SUPPRESS)
    return options.parse_args()


def main() -> int:
    chosen = arguments()
    if chosen.list:
        print("\n".join(f"{one.name}\n    {one.who}" for one in known().values()))
        return 0
    if not chosen.binaries:
        return NEEDS_PROGRAMS
    for number in signal.SIGTERM, signal.SIGHUP, signal.SIGINT:
        signal.signal(number, lambda number, _: sys.exit(128 + number))
    first = chosen.seed or 1 + secrets.randbelow(1_000_000)
    if chosen.troubles is not None:
        worlds = {name: [name] for name in chosen.troubles or troubles()}
    elif chosen.only is not None:
        worlds = {f"only-{number}": sorted(set(chosen.only)) for number in range(first, first + chosen.runs)}
    else:
        worlds = {f"seed-{seed}": draw(seed) for seed in range(first, first + chosen.runs)}
    outcomes = Swarm(chosen.binaries, not chosen.no_shrink, chosen.troubles is not None).run(worlds, chosen.at_once)
    failed, skipped = sum(bool(one.reason) for one in outcomes), sum(bool(one.lacks) for one in outcomes)
    print(f"worlds: {len(outcomes) - failed - skipped} passed, {failed} failed, {skipped} skipped")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
