"""Holdfast's own failures: its agents, controllers and etcd break under write load, singly and in pairs. There are never two writers.

  deploy/dev/suite self-failures                          every single fault, and a sample of the pairs
  deploy/dev/suite self-failures --seed N --pairs N       another sample (default: seed 1, 4 pairs); `--pairs all` takes hours
  deploy/dev/suite self-failures PATTERN…                 those that match PART-FAULT, as in 'etcd-*'; pairs need a +: 'etcd-hung+*'
  deploy/dev/suite self-failures --list …                 their names and required outcomes
  deploy/dev/suite self-failures --at-once N …            on that many clusters (default: 3)
  deploy/dev/suite self-failures --binaries DIRECTORY …   with prebuilt binaries; debug builds may be too slow for the default lease

Each cluster has its own namespaces, and changes nothing on this host. The logs of a failed case stay in .build/self-failures.
What it asserts: "Holdfast's own failures" in deploy/handbook/testing.md.
"""

import argparse
import fnmatch
import sys

from testbed.suites.self_failures.cases import CASES, PAIRS, Case, Outcome, sample
from testbed.suites.self_failures.pool import HOLDFAST, LOGS, describe, results
from testbed.suites.variants.main import positive
from testbed.support.programs import NEEDS_PROGRAMS


def matching(pattern: str) -> list[Case]:
    if not (cases := [CASES[name] for name in fnmatch.filter(CASES, pattern) if ("+" in name) == ("+" in pattern)]):
        raise argparse.ArgumentTypeError(f"no case matches {pattern}; deploy/dev/suite self-failures --list --pairs all shows all")
    return cases


def pair_count(text: str) -> int:
    if text != "all" and not text.isdigit():
        raise argparse.ArgumentTypeError(f"{text} is neither a number nor `all`")
    return len(PAIRS) if text == "all" else int(text)


def main() -> int:
    parser = argparse.ArgumentParser(prog="deploy/dev/suite self-failures")
    parser.add_argument("matches", nargs="*", type=matching, metavar="PATTERN")
    parser.add_argument("--list", action="store_true")
    parser.add_argument("--seed", type=int, default=1, metavar="N")
    parser.add_argument("--pairs", type=pair_count, default=4, metavar="N")
    parser.add_argument("--at-once", type=positive, default=3, metavar="N")
    parser.add_argument("--binaries", help=argparse.SUPPRESS)
    options: argparse.Namespace = parser.parse_intermixed_args()
    chosen: dict[str, Case] = {one.name: one for cases in options.matches or [sample(options.seed, options.pairs)] for one in cases}
    if options.list:
        print("\n".join(f"{name:<52}  {one.outcome.value}{'; a page' if one.cause else ''}" for name, one in chosen.items()))
        return 0
    if not options.binaries:
        return NEEDS_PROGRAMS
    # A move costs a cluster, so the cases that must move nothing come first.
    names: list[str] = sorted(chosen, key=lambda name: list(Outcome).index(chosen[name].outcome))
    failed: int = 0
    for result in results(HOLDFAST, options.binaries, names, options.at_once):
        problems: list[str] = [*result.violations, *result.failure.splitlines()]
        failed += bool(problems)
        lines: list[str] = [f"{'FAILED' if problems else 'ok':<8}{result.seconds:5.0f} s  {result.case}"]
        lines += [] if result.failure else [describe(result)]
        lines += [] if problems or result.is_reusable or result.has_moved else ["the cluster was not ready again, and is replaced"]
        lines += [*problems, f"its logs: {LOGS / result.case}"] if problems else []
        print("\n    ".join(lines), flush=True)
    print(f"cases: {len(names) - failed} passed, {failed} failed")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
