"""What is measured, how often, and how it is told; deploy/bench starts this."""

import argparse
import json
import os
import platform
import sys
from pathlib import Path

from testbed.bench import beside
from testbed.bench import compose
from testbed.bench import footprint
from testbed.bench import limits
from testbed.bench import history
from testbed.bench import listing
from testbed.bench import many
from testbed.bench import monitoring
from testbed.bench import objects
from testbed.bench import overload
from testbed.bench import patroni
from testbed.bench import restore
from testbed.bench import self_failures
from testbed.bench import soak
from testbed.bench import switchover
from testbed.bench import throttle
from testbed.bench import waits
from testbed.bench.runs import apart, failures, spread
from testbed.bench.times import TIMES, named
from testbed.support.programs import NEEDS_PROGRAMS, Failure
from testbed.hosts.regions import REGIONS

SMALLEST_CROWD = sum(len(region.agents) for region in REGIONS)
MOMENTS = {"leader": "a new leader", "verdict": "the verdict", "epoch": "the new epoch", "dns": "the new DNS answer",
           "orders": "orders in the other region"}


def machine():
    model = next((line.split(":")[1].strip() for line in Path("/proc/cpuinfo").read_text().splitlines()
                  if line.startswith("model name")), platform.machine())
    return {"processors": os.cpu_count(), "model": model, "kernel": platform.release(),
            "load": [round(one, 1) for one in os.getloadavg()]}


def failover(chosen):
    names = named(chosen.times)
    return {name: [run(chosen, name, number) for number in range(chosen.runs)] for name in names}


def run(chosen, times, number):
    facts = apart(chosen, "failover.py", "--times", times)
    words = ", ".join(f"{moment} {facts[moment]:.2f} s" for moment in MOMENTS)
    print(f"{times} {number + 1}/{chosen.runs}: {words}", file=sys.stderr, flush=True)
    return facts


def main():
    options = argparse.ArgumentParser(prog="deploy/bench")
    options.add_argument("--binaries", help=argparse.SUPPRESS)
    options.add_argument("--output", choices=["text", "json"], default="text")
    commands = options.add_subparsers(dest="command", required=True)
    one = commands.add_parser("failover", help="the region with the leader and the active application dies")
    one.add_argument("--runs", type=int, default=20)
    one.add_argument("--times", choices=[*TIMES, "both"], default="both")
    one.set_defaults(measure=measure_failover)
    beside.add_command(commands)
    self_failures.add_command(commands)
    patroni.add_command(commands)
    many.add_command(commands)
    throttle.add_command(commands)
    one = commands.add_parser("console", help="the console with many applications and agents, and failovers with and without it")
    one.add_argument("--applications", type=int, default=200)
    one.add_argument("--agents", type=crowd_size, default=10_000)
    one.set_defaults(measure=measure_console)
    one = commands.add_parser("rest", help="what three controllers cost while nothing happens")
    one.add_argument("--agents", type=crowd_size, default=1000)
    one.add_argument("--seconds", type=int, default=60)
    one.set_defaults(measure=measure_rest)
    one = commands.add_parser("crowd", help="what reports and connections of many agents cost one controller")
    one.add_argument("--agents", type=int, default=10_000)
    one.add_argument("--seconds", type=int, default=20)
    one.set_defaults(measure=measure_crowd)
    footprint.add_command(commands)
    monitoring.add_command(commands)
    overload.add_command(commands)
    soak.add_command(commands)
    switchover.add_command(commands)
    objects.add_command(commands)
    restore.add_command(commands)
    waits.add_command(commands)
    compose.add_command(commands)
    listing.add_command(commands)
    history.add_command(commands)
    limits.add_command(commands)
    chosen = options.parse_args()
    if "validate" in chosen:
        chosen.validate(chosen)
    if not chosen.binaries:
        return NEEDS_PROGRAMS
    here = machine()
    try:
        facts, tell = chosen.measure(chosen)
    except Failure as failure:
        print(f"deploy/bench: {failure}", file=sys.stderr)
        return 1
    if chosen.output == "json":
        print(json.dumps({"machine": here} | facts, indent=2))
    else:
        load = "/".join(map(str, here["load"]))
        print(f"{here['processors']} processors ({here['model']}), Linux {here['kernel']}, load {load}")
        tell(facts)
    if failed := failures(facts):
        print(f"deploy/bench: {len(failed)} of the runs failed, the first with: {failed[0]}", file=sys.stderr)
        return 1
    return 0


def measure_failover(chosen):
    runs = failover(chosen)
    spreads = {times: {moment: spread([one[moment] for one in facts]) for moment in MOMENTS}
               for times, facts in runs.items()}
    return {"seconds": spreads, "runs": runs}, tell_failover


def tell_failover(facts):
    for times, moments in facts["seconds"].items():
        print(f"\n{times}: {TIMES[times].words}; {len(facts['runs'][times])} runs\n"
              f"  {'seconds from the kill':<30}{'min':>8}{'median':>8}{'max':>8}")
        for moment, figures in moments.items():
            print(f"  {MOMENTS[moment]:<30}" + "".join(f"{figures[one]:8.2f}" for one in ("min", "median", "max")))


def measure_console(chosen):
    return apart(chosen, "watched.py", "--applications", chosen.applications, "--agents", chosen.agents), tell_console


def tell_console(facts):
    print(f"\nthe overview has {facts['kb']} KB and is painted after {facts['first_paint_ms']} ms (median; at most "
          f"{facts['slowest_paint_ms']} ms), of which the console takes {facts['answered_ms']} ms; "
          f"a page takes the console {facts['processor_ms_a_page']} ms of a processor")
    for name, words in ("watched", "with seven tabs"), ("unwatched", "without the console"):
        low, median, high = facts[name]["quartiles"]
        print(f"{words}, a failover takes {median} s (median of {facts[name]['moves']}; half of them from {low} to {high} s); "
              f"{facts[name]['unfinished']} were refused or not done in time")


def crowd_size(text):
    if int(text) < SMALLEST_CROWD:
        raise argparse.ArgumentTypeError(f"the lab has {SMALLEST_CROWD} by itself; name as many or more")
    return int(text)


def measure_rest(chosen):
    return apart(chosen, "rest.py", "--agents", chosen.agents, "--seconds", chosen.seconds), tell_rest


def tell_rest(facts):
    print(f"\n{facts['agents']} agents report to three controllers, for {facts['seconds']:.0f} s; {facts['leader']} leads; "
          f"etcd takes {facts['etcd_writes_a_second']:.1f} writes a second\n"
          f"  {'':<20}{'processor':>12}{'resident':>12}{'anonymous':>12}")
    for name, figures in facts["programs"].items():
        print(f"  {name:<20}{figures['processor_percent']:10.1f} %{figures['resident_mb']:9.1f} MB"
              f"{figures['anonymous_mb']:9.1f} MB")


def measure_crowd(chosen):
    facts = apart(chosen, "load.py", "--agents", chosen.agents, "--seconds", chosen.seconds)
    verdicts = {agents: apart(chosen, "lost.py", "--agents", agents)["seconds_to_the_verdict"]
                for agents in (A_FEW, chosen.agents)}
    return facts | {"seconds_to_the_verdict": verdicts}, tell_crowd


# As many as a small company has.
A_FEW = 10
CROWD = {"processor_seconds_a_million_reports": "seconds of a processor for a million reports",
         "processor_ms_a_connection": "ms of a processor for one new connection",
         "seconds_to_connect": "seconds until all are connected",
         "ms_an_answer_p50": "ms until an answer, median", "ms_an_answer_p99": "ms until an answer, 99 %",
         "answered_percent": "reports that were answered, %", "kib_a_connection": "KiB of memory for a connection"}


def tell_crowd(facts):
    servers = facts["servers"]
    print(f"\n{facts['agents']} agents report every second to one controller\n  {'':<46}"
          + "".join(f"{name:>18}" for name in servers))
    for name, words in CROWD.items():
        print(f"  {words:<46}" + "".join(f"{found[name]:18.1f}" for found in servers.values()))
    print("\nseconds until a region without power counts as lost:",
          ", ".join(f"{seconds:.2f} with {agents} agents" for agents, seconds in facts["seconds_to_the_verdict"].items()))


if __name__ == "__main__":
    sys.exit(main())
