"""Runs scenarios, each in a world of its own."""

import argparse
import importlib
import json
import os
import signal
import subprocess
import sys
import tempfile
import time
from collections import deque
from concurrent.futures import ThreadPoolExecutor, as_completed
from pathlib import Path
from typing import Any, TextIO

from Support.MockAWS.Server import delays

from testbed.paths import TESTBED
from testbed.support.answer import USAGE
from testbed.support.apart import BOUND, remove
from testbed.support.programs import NEEDS_PROGRAMS

# A scenario that takes longer hangs: on a quiet machine the slowest takes a tenth of it.
LONGEST = 1200
TAIL, WIDTH = 6, 300


class Trial:
    """One scenario, tried."""

    def __init__(self, file: Path, world: str, seed: int | None = None) -> None:
        """`seed` makes the stand-ins take time."""
        self.name, self.world = file.stem if seed is None else f"{file.stem}, seed {seed}", world
        self.variables = {} if seed is None else {delays.VARIABLE: str(seed)}
        self.module = ".".join(file.relative_to(TESTBED.parent).with_suffix("").parts)
        # What it measured, in its own words.
        self.words = ""
        self.seconds, self.reason = 0.0, ""
        self.logs: dict[str, list[str]] = {}
        self.process: subprocess.Popen[str] | None = None

    @property
    def expected(self) -> float:
        """About how long it takes, in seconds, as it says itself."""
        return self.setting("SECONDS", 60)

    def setting(self, name: str, default: Any) -> Any:
        return getattr(importlib.import_module(self.module), name, default)

    def run(self, binaries: str) -> "Trial":
        directory = Path(tempfile.mkdtemp(prefix="holdfast-end-to-end-"))
        begin = time.monotonic()
        process = self.process = subprocess.Popen(
            [*BOUND, sys.executable, "-B", "-m", "testbed.support.one", self.module, self.setting("WORLD", self.world), binaries, directory],
            stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, env=os.environ | self.variables)
        try:
            self.words = process.communicate(timeout=LONGEST)[0].strip()
            if process.returncode != 0:
                self.reason = self.words or f"it ended with {process.returncode} and said nothing"
        except subprocess.TimeoutExpired as expired:
            printed = (expired.output or b"").decode(errors="replace")
            self.reason = f"{printed}it takes longer than {LONGEST} s"
        finally:
            process.kill()
            process.wait()
            self.seconds = round(time.monotonic() - begin, 1)
            if self.reason:
                self.logs = {log.name: tail(log) for log in sorted(directory.glob("**/*.log")) if "docker" not in log.parts}
            remove(directory)
        return self

    def end(self) -> None:
        """Gives it up, if it runs."""
        if self.process and self.process.poll() is None:
            self.process.kill()

    @property
    def line(self) -> str:
        return f"{'FAILED' if self.reason else 'ok':<8}{self.seconds:6.1f} s  {self.name.replace('_', ' ')}"

    @property
    def facts(self) -> dict[str, Any]:
        facts = {"name": self.name, "ok": not self.reason, "seconds": self.seconds, "measured": self.words}
        return facts | ({"reason": self.reason, "logs": self.logs} if self.reason else {})


def tail(log: Path) -> list[str]:
    return [line[:WIDTH] for line in log.read_text(errors="replace").splitlines()[-TAIL:]]


def tell(trial: Trial, stream: TextIO) -> None:
    print(trial.line, file=stream, flush=True)
    for line in (trial.reason or trial.words).splitlines():
        print(f"    {line}", file=stream, flush=True)
    for name, lines in trial.logs.items():
        print(f"    -- {name}", *(f"      {line}" for line in lines), sep="\n", file=stream, flush=True)


def stop(number: int, _: object) -> None:
    raise SystemExit(128 + number)


def files(folder: Path) -> dict[str, Path]:
    """The scenarios of a folder and of those in it by their names, one module each."""
    return {file.stem: file for file in sorted(folder.glob("**/*.py"))}


def in_turn(trials: list[Trial]) -> list[Trial]:
    """The longest work hardest: each begins with short ones beside it, until its time is filled."""
    rest, turns = deque(sorted(trials, key=lambda one: one.expected)), list[Trial]()
    while rest:
        longest = rest.pop()
        turns.append(longest)
        beside = 0.0
        while rest and beside < longest.expected:
            beside += rest[0].expected
            turns.append(rest.popleft())
    return turns


def seeded(scenarios: list[Path], world: str, seeds: list[int]) -> list[Trial]:
    """The scenarios take turns with the seeds. Those that are cheap enough to set EVERY_SEED get them all."""
    cheap = [file for file in scenarios if Trial(file, world).setting("EVERY_SEED", False)]
    others = [file for file in scenarios if file not in cheap]
    return ([Trial(others[seed % len(others)], world, seed) for seed in seeds if others]
            + [Trial(file, world, seed) for seed in seeds for file in cheap])


def run(folder: Path, world: str, chosen: argparse.Namespace, seeds: list[int] | None = None) -> int:
    """Tries the chosen scenarios of a folder, all if none is, each in a world of that kind (`module:Class`)."""
    found = files(folder)
    unknown = [name for name in chosen.names if name not in found]
    if unknown:
        print(f"there is no scenario {', '.join(unknown)}; there are {', '.join(found)}", file=sys.stderr)
        return USAGE
    if not chosen.binaries:
        return NEEDS_PROGRAMS
    for number in (signal.SIGTERM, signal.SIGHUP, signal.SIGINT):
        signal.signal(number, stop)
    stream = sys.stderr if chosen.output == "json" else sys.stdout
    scenarios = [found[name] for name in chosen.names or found]
    trials = in_turn(seeded(scenarios, world, seeds) if seeds else [Trial(file, world) for file in scenarios])
    begin = time.monotonic()
    with ThreadPoolExecutor(chosen.at_once) as pool:
        try:
            for tried in as_completed([pool.submit(trial.run, chosen.binaries) for trial in trials]):
                tell(tried.result(), stream)
        except BaseException:
            pool.shutdown(wait=False, cancel_futures=True)
            for trial in trials:
                trial.end()
            raise
    failed = [trial.name for trial in trials if trial.reason]
    seconds = round(time.monotonic() - begin, 1)
    print(f"{len(trials) - len(failed)} of {len(trials)} scenarios hold, in {seconds} s", file=stream)
    if chosen.output == "json":
        print(json.dumps({"ok": not failed, "seconds": seconds, "scenarios": [one.facts for one in trials]}, indent=2))
    return 1 if failed else 0
