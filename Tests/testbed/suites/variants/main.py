"""Environment variants: each run combines two to four, takes the real programs through the same lifecycle, and checks the same six rules.

  deploy/dev/suite variants                          one run with a new seed
  deploy/dev/suite variants --seed N --runs N        that many runs, starting at that seed
  deploy/dev/suite variants --only NAME…             one run with exactly these variants; without a name, with none
  deploy/dev/suite variants NAME+NAME…               one run for each of these combinations
  deploy/dev/suite variants --partition SEED         prints combinations that together contain every variant once
  deploy/dev/suite variants --list                   the variants, and where they occur
  deploy/dev/suite variants --at-once N …            that many runs in parallel
  deploy/dev/suite variants --no-shrink …            do not search for the fewest variants that still violate the rule
  deploy/dev/suite variants --binaries DIRECTORY …   with prebuilt binaries

Each run has its own namespaces, and changes nothing on this host. The transcript and logs of a failed run stay in .build/variants.
The rules, and how to add a variant: "Environment variants" in deploy/handbook/testing.md.
"""

import argparse
import json
import random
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
#: What failed runs leave.
KEPT = BUILD / "variants"
#: Debian's own, which has Debian's modules.
PYTHON = "/usr/bin/python3"
#: In seconds: a run that takes longer hangs.
LONGEST = 900


@dataclass
class Outcome:
    variants: list[str]
    seconds: float
    #: The number of the rule that is broken; none where the test cluster could not be made.
    rule: int | None = None
    reason: str = ""
    #: What this machine lacks for the run.
    lacks: str = ""
    #: What the on-call reads in an incident test, and when.
    read: str = ""


class Runner:
    def __init__(self, binaries: str, program: Path, command: str, shrinks: bool, longest: int = LONGEST) -> None:
        self.binaries, self.shrinks, self.longest = binaries, shrinks, longest
        #: The program of one run, and the command that repeats a run.
        self.program, self.command = program, command
        self.processes: set[subprocess.Popen[str]] = set()
        self.is_over = False

    def execute(self, name: str, variants: list[str]) -> Outcome:
        directory, began = Path(tempfile.mkdtemp(prefix="holdfast-variants-")), time.monotonic()
        process = subprocess.Popen([*BOUND, PYTHON, "-B", self.program, self.binaries, directory, *variants], text=True,
                                   stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        self.processes.add(process)
        try:
            said = process.communicate(timeout=self.longest)[0]
            result = json.loads(said.splitlines()[-1]) if process.returncode == 0 else {"reason": said}
        except subprocess.TimeoutExpired:
            result = {"reason": f"the run takes longer than {self.longest} s"}
        finally:
            process.kill()
            process.wait()
            self.processes.remove(process)
        if "reason" in result and not self.is_over:
            remove(KEPT / name)
            shutil.copytree(directory, KEPT / name, ignore=shutil.ignore_patterns("disks"))
        remove(directory)
        return Outcome(variants, time.monotonic() - began, **result)

    def shrink(self, name: str, failed: Outcome) -> list[str]:
        """A minimal subset of the variants that violates the same rule."""
        fewest = failed.variants
        for variant in failed.variants:
            rest = [one for one in fewest if one != variant]
            if not self.is_over and (tried := self.execute(f"{name}-shrunk", rest)).reason and tried.rule == failed.rule:
                fewest = rest
        return fewest

    def judge(self, name: str, variants: list[str]) -> Outcome:
        outcome = self.execute(name, variants)
        state = "FAILED" if outcome.reason else "skipped" if outcome.lacks else "ok"
        title = name if variants == name.split("+") else f"{name}: {', '.join(variants) or 'no variant'}"
        lines = [f"{state:<8}{outcome.seconds:5.0f} s  {title}", *outcome.lacks.splitlines(), *outcome.read.splitlines()]
        if outcome.reason:
            lines += [f"rule {outcome.rule}: {RULES[outcome.rule]}"] if outcome.rule else []
            fewest = self.shrink(name, outcome) if self.shrinks else variants
            lines += [*outcome.reason.splitlines(), f"its diary: {KEPT / name / 'diary'}"]
            lines += [f"again: {self.command} {' '.join(fewest)}"]
        if not self.is_over:
            print("\n    ".join(lines), flush=True)
        return outcome

    def run(self, runs: dict[str, list[str]], at_once: int) -> int:
        """Returns the exit status."""
        if not self.binaries:
            return NEEDS_PROGRAMS
        for number in signal.SIGTERM, signal.SIGHUP, signal.SIGINT:
            signal.signal(number, lambda number, _: sys.exit(128 + number))
        with ThreadPoolExecutor(at_once) as pool:
            try:
                outcomes = [one.result() for one in as_completed([pool.submit(self.judge, *run) for run in runs.items()])]
            except BaseException:
                self.is_over = True
                pool.shutdown(wait=False, cancel_futures=True)
                for process in list(self.processes):
                    process.kill()
                raise
        failed, skipped = sum(bool(one.reason) for one in outcomes), sum(bool(one.lacks) for one in outcomes)
        print(f"runs: {len(outcomes) - failed - skipped} passed, {failed} failed, {skipped} skipped")
        return 1 if failed else 0


def positive(text: str) -> int:
    if not text.isdigit() or int(text) < 1:
        raise argparse.ArgumentTypeError(f"{text} is not a number from 1 on")
    return int(text)


def variant_name(text: str) -> str:
    if (name := Path(text).stem) not in known():
        raise argparse.ArgumentTypeError(f"there is no variant {text}; deploy/dev/suite variants --list has all")
    return name


def combination(text: str) -> list[str]:
    return [variant_name(name) for name in text.split("+")]


def partition(seed: int) -> list[list[str]]:
    """Groups of three compatible variants, as far as they add up."""
    groups: list[list[str]] = []
    for name in random.Random(seed).sample(list(known()), len(known())):
        for group in groups:
            if len(group) < 3 and not any(known()[name].about & known()[other].about for other in group):
                group.append(name)
                break
        else:
            groups.append([name])
    return groups


def arguments() -> argparse.Namespace:
    options = argparse.ArgumentParser(prog="deploy/dev/suite variants")
    which = options.add_mutually_exclusive_group()
    which.add_argument("combinations", nargs="*", type=combination, default=[], metavar="NAME+NAME")
    which.add_argument("--partition", type=positive, metavar="SEED")
    which.add_argument("--list", action="store_true")
    which.add_argument("--only", nargs="*", type=variant_name, metavar="NAME")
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
    if chosen.partition:
        print("\n".join("+".join(sorted(group)) for group in partition(chosen.partition)))
        return 0
    first = chosen.seed or 1 + secrets.randbelow(1_000_000)
    if chosen.combinations:
        runs = {"+".join(names): sorted(set(names)) for names in chosen.combinations}
    elif chosen.only is not None:
        runs = {f"only-{number}": sorted(set(chosen.only)) for number in range(first, first + chosen.runs)}
    else:
        runs = {f"seed-{seed}": draw(seed) for seed in range(first, first + chosen.runs)}
    runner = Runner(chosen.binaries, HERE / "lifecycle.py", "deploy/dev/suite variants --only", shrinks=not chosen.no_shrink)
    return runner.run(runs, chosen.at_once)


if __name__ == "__main__":
    sys.exit(main())
