"""Holdfast beside other systems that promote a PostgreSQL standby: how often each is measured, and how it is told."""

import argparse
import sys
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from testbed.bench import outage
from testbed.bench.by_holdfast import INSTANTS
from testbed.bench.overload import between
from testbed.bench.postgres import SYSTEMS, times_of
from testbed.bench.runs import apart_with_retries, spread
from testbed.bench.server_faults import FAULTS
from testbed.bench.times import TIMES, named
from testbed.hosts.host import PROGRAMS

OWN, *OTHERS = SYSTEMS
#: Holdfast with the programs of --baseline.
BASELINE: str = "baseline"


def add_command(commands):
    one = commands.add_parser("postgres", help="the region of a PostgreSQL primary dies, or only the primary fails")
    one.add_argument("--runs", type=int, default=20)
    one.add_argument("--times", choices=[*TIMES, "both"], help="default: both, or init with --fault")
    one.add_argument("--against", type=others, default=OTHERS, metavar=",".join(OTHERS))
    one.add_argument("--baseline", type=programs, metavar="DIRECTORY", help="other programs of Holdfast, measured in turn")
    one.add_argument("--at-once", type=int, default=1, metavar="N", help="so many measurements at a time")
    one.add_argument("--fault", choices=[*FAULTS, "all"], help="only the primary fails, while its host keeps running")
    one.add_argument("--limit", type=between(1, 3600), metavar="SECONDS",
                     help=f"with --fault, how long to wait for a write (default: {outage.LIMIT})")
    one.set_defaults(measure=measure, validate=lambda chosen: validate(one, chosen))


def validate(parser: argparse.ArgumentParser, chosen: argparse.Namespace) -> None:
    if chosen.limit and not chosen.fault:
        parser.error("--limit needs --fault")
    if chosen.baseline and chosen.fault:
        parser.error("--baseline does not work with --fault")
    # OTHERS itself is the default; a list that was typed is another object.
    has_other_peer = chosen.against is not OTHERS and set(chosen.against) - set(outage.SYSTEMS)
    if chosen.fault and (chosen.times not in (None, "init") or chosen.at_once != 1 or has_other_peer):
        parser.error("--fault supports only --times init, --at-once 1, and --against patroni or none")


def programs(text: str) -> str:
    if missing := [name for name in PROGRAMS if not Path(text, name).is_file()]:
        raise argparse.ArgumentTypeError(f"{text} lacks {', '.join(missing)}")
    return str(Path(text).resolve())


def others(text):
    names = [] if text == "none" else text.split(",")
    if set(names) - set(OTHERS):
        raise argparse.ArgumentTypeError(f"there are {', '.join(OTHERS)} and none")
    return names


def measure(chosen):
    if chosen.fault:
        return outage.measure(chosen)
    names = named(chosen.times or "both")
    systems = [OWN, *([BASELINE] if chosen.baseline else []), *chosen.against]
    # In turn, so that the moods of the machine strike all alike.
    turns = [(system, times) for _ in range(chosen.runs) for times in names for system in systems]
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
                            for system in systems} for one in names}}, tell


def run(chosen, system, times):
    """What one run has found."""
    source, kind = (argparse.Namespace(binaries=chosen.baseline), OWN) if system == BASELINE else (chosen, system)
    facts = apart_with_retries(source, f"{times} {system}", "postgres.py", "--system", kind, "--times", times)
    words = facts.get("failure") or f"first write after {facts['write']:.2f} s, {facts['lost']} of {facts['taken']} orders lost"
    print(f"{times} {system}: {words}", file=sys.stderr, flush=True)
    return facts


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
        if BASELINE in systems and all("write" in systems[one]["seconds"] for one in (OWN, BASELINE)):
            new, old = (systems[one]["seconds"]["write"]["median"] for one in (OWN, BASELINE))
            print(f"  {OWN}'s median differs from the baseline's by {new / old - 1:+.1%}")
        print(f"  {OWN}, since the loss:")
        for name, spread_of_one in systems[OWN]["seconds"].items():
            if name in INSTANTS:
                print(f"    {INSTANTS[name]:<38}{figures(spread_of_one)}")
        for system in (one for one in systems if one != BASELINE):
            own = times_of(system, times)
            print(f"  {system}: {SYSTEMS[system].SETTINGS[own]}\n    waits {SYSTEMS[system].WAITS[own]}")
    print("\nThe old side dies as a whole here, so two servers could not take writes at once in any case:\n"
          "what each waits for before the new side may is what its manual says.")


def figures(found):
    return "".join(f"{found[one]:8.2f}" for one in ("min", "median", "max")) if found else f"{'never':>24}"
