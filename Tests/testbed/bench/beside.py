"""Holdfast beside other systems that promote a PostgreSQL standby: how often each is measured, and how it is told."""

import argparse
import sys
from concurrent.futures import ThreadPoolExecutor

from testbed.bench.by_holdfast import INSTANTS
from testbed.bench.postgres import SYSTEMS, times_of
from testbed.bench.runs import apart, spread
from testbed.bench.times import TIMES, named
from testbed.support.programs import Failure

OWN, *OTHERS = SYSTEMS
TRIES = 3


def add_command(commands):
    one = commands.add_parser("postgres", help="the region of a PostgreSQL primary dies")
    one.add_argument("--runs", type=int, default=20)
    one.add_argument("--times", choices=[*TIMES, "both"], default="both")
    one.add_argument("--against", type=others, default=OTHERS, metavar=",".join(OTHERS))
    one.add_argument("--at-once", type=int, default=1, metavar="N", help="so many measurements at a time")
    one.set_defaults(measure=measure)


def others(text):
    names = [] if text == "none" else text.split(",")
    if set(names) - set(OTHERS):
        raise argparse.ArgumentTypeError(f"there are {', '.join(OTHERS)} and none")
    return names


def measure(chosen):
    names = named(chosen.times)
    # In turn, so that the moods of the machine strike all alike.
    turns = [(system, times) for _ in range(chosen.runs) for times in names for system in (OWN, *chosen.against)]
    runs = []
    with ThreadPoolExecutor(chosen.at_once) as pool:
        try:
            # The next are begun when all of these have ended.
            for first in range(0, len(turns), chosen.at_once):
                runs += pool.map(lambda turn: run(chosen, *turn), turns[first:first + chosen.at_once])
        except BaseException:
            pool.shutdown(wait=False, cancel_futures=True)
            raise
    return {"times": {one: {system: summary([facts for turn, facts in zip(turns, runs) if turn == (system, one)])
                            for system in (OWN, *chosen.against)} for one in names}}, tell


def run(chosen, system, times):
    """What one run has found."""
    facts = found(chosen, system, times)
    words = facts.get("failure") or f"first write after {facts['write']:.2f} s, {facts['lost']} of {facts['taken']} orders lost"
    print(f"{times} {system}: {words}", file=sys.stderr, flush=True)
    return facts


def found(chosen, system, times):
    """On a busy machine a lab may not come up in time, which says nothing about the system: it is tried again."""
    for _ in range(TRIES):
        try:
            return apart(chosen, "postgres.py", "--system", system, "--times", times)
        except Failure as failure:
            reason = str(failure)
            print(f"{times} {system}: not begun: {reason}", file=sys.stderr, flush=True)
    return {"failure": reason}


def summary(runs):
    done = [one for one in runs if "failure" not in one]
    seconds = [name for name in (*INSTANTS, "write") if done and name in done[0]]
    return {"seconds": {name: spread([one[name] for one in done]) for name in seconds},
            "taken": sum(one["taken"] for one in done), "lost": sum(one["lost"] for one in done), "runs": runs}


def tell(facts):
    for times, systems in facts["times"].items():
        print(f"\n{times + ': seconds to the first write':<36}{'runs':>6}{'min':>8}{'median':>8}{'max':>8}   orders lost")
        for system, found in systems.items():
            done = sum("failure" not in one for one in found["runs"])
            print(f"  {system:<34}{done:>3}/{len(found['runs'])}" + figures(found["seconds"].get("write"))
                  + f"   {found['lost']} of {found['taken']}")
        print(f"  {OWN}, since the loss:")
        for name, spread_of_one in systems[OWN]["seconds"].items():
            if name in INSTANTS:
                print(f"    {INSTANTS[name]:<38}{figures(spread_of_one)}")
        for system in systems:
            own = times_of(system, times)
            print(f"  {system}: {SYSTEMS[system].SETTINGS[own]}\n    waits {SYSTEMS[system].WAITS[own]}")
    print("\nThe old side dies as a whole here, so two servers could not take writes at once in any case:\n"
          "what each waits for before the new side may is what its manual says.")


def figures(found):
    return "".join(f"{found[one]:8.2f}" for one in ("min", "median", "max")) if found else f"{'never':>24}"
