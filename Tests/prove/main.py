"""The command line of deploy/dev/prove."""

import argparse
import re
import signal
import sys
from fnmatch import fnmatchcase

from prove import prose, results, schedule, table, workspace
from prove.repository import UsageError, changes_since, git
from prove.results import NEVER, Outcome, staleness
from prove.runner import Runner
from prove.table import Part, Table


def minutes(text: str) -> int:
    if not (match := re.fullmatch(r"([0-9]+)([mh])", text)):
        raise argparse.ArgumentTypeError(f"'{text}' is not a duration such as 20m or 2h")
    return int(match[1]) * (60 if match[2] == "h" else 1)


def arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="deploy/dev/prove", allow_abbrev=False)
    parser.add_argument("names", nargs="*", metavar="PART")
    parser.add_argument("--list", action="store_true")
    which = parser.add_mutually_exclusive_group()
    which.add_argument("--changed", action="store_true")
    which.add_argument("--since", metavar="COMMIT")
    which.add_argument("--resume", action="store_true")
    parser.add_argument("--all-cases", action="store_true")
    parser.add_argument("--for", dest="budget", type=minutes, metavar="DURATION")
    parser.add_argument("--at-once", type=int, default=schedule.DEFAULT_SLOTS, metavar="N")
    options = parser.parse_intermixed_args()
    if options.at_once < 1:
        parser.error("--at-once must be at least 1")
    return options


def select(known: dict[str, Part], options: argparse.Namespace) -> list[Part]:
    named: dict[str, Part] = {}
    for pattern in options.names or ["*"]:
        if not (matches := {name: part for name, part in known.items() if fnmatchcase(name, pattern)}):
            raise UsageError(f"there is no part '{pattern}'; choose from {', '.join(known)}")
        named |= matches
    parts, last = list(named.values()), results.read()
    if options.resume:
        if not workspace.PENDING.exists():
            raise UsageError("this clone has no run to resume; deploy/dev/prove --changed runs the stale parts")
        return [named[name] for name in workspace.PENDING.read_text().split() if name in named]
    if options.since is not None:
        if changes_since(options.since) is None:
            raise UsageError(f"--since: this clone has no commit '{options.since}'")
        return [part for part in parts if part.first_change(options.since)]
    return [part for part in parts if not options.changed or staleness(part, last.get(part.name))]


def within(budget: int, parts: list[Part], slots: int) -> list[Part]:
    """The parts that fit into that many minutes: stale ones first, and among those the ones that passed longest ago."""
    last = results.read()

    def freshness(part: Part) -> tuple[bool, str]:
        result = last.get(part.name)
        return staleness(part, result) is None, result.ended if result and result.outcome is Outcome.PASSED else ""

    chosen: list[Part] = []
    for part in sorted(parts, key=freshness):
        if schedule.wall_minutes([*chosen, part], slots) <= budget:
            chosen.append(part)
    if parts and not chosen:
        raise UsageError(f"no part fits into {budget}m; the shortest needs --for {min(part.minutes for part in parts)}m")
    return chosen


def show(parts: list[Part], slots: int) -> None:
    last, width = results.read(), max((len(part.name) for part in parts), default=0)
    stale = {part.name: reason for part in parts if (reason := staleness(part, last.get(part.name)))}
    print(f"{'PART':<{width}}  MINUTES  {'CASES':>7}  {'LAST PASSED':<21}  STATE")
    for part in parts:
        result = last.get(part.name)
        passed = f"{result.commit} {result.ended[:10]}" if result and result.commit != NEVER else NEVER
        state = f"stale: {stale[part.name]}" if part.name in stale else "up to date"
        cases = f"{len(part.rotation.cases(part.everything))}/{len(part.rotation.cases(True))}" if part.rotation else "all"
        print(f"{part.name:<{width}}  {part.minutes:>7}  {cases:>7}  {passed:<21}  {state}")
    whole, due = (schedule.total_minutes(some, slots) for some in (parts, [part for part in parts if part.name in stale]))
    print(f"{len(stale)} of {len(parts)} parts are stale")
    print(f"expected wall time with {slots} slots, including the build: {whole} minutes, or {due} for the stale parts")


def run(suite: Table, parts: list[Part], slots: int) -> int:
    commit = git("rev-parse", "--short=10", "HEAD")
    unbuilt = next(iter(suite.binary_inputs.among(changes_since(commit) or [])), None)
    for part in parts:
        if path := part.first_change(commit) or part.needs_binaries and unbuilt:
            raise UsageError(f"{part.name} would test the last commit, without your change to {path}: commit it first")
    with workspace.lock():
        runner = Runner(parts, commit, slots)
        print(f"testing {commit}; the logs are in {workspace.WORKSPACE / 'logs'}")
        workspace.check_out(commit)
        workspace.install(sorted({group for part in parts for group in part.install}))
        if any(part.needs_binaries for part in parts):
            workspace.build_binaries(suite.binary_inputs)
        runner.run()
    print(f"{len(parts) - len(runner.pending)} of {len(parts)} parts passed; commit deploy/dev/prove.d/results.tsv to keep the results")
    changes_since.cache_clear()
    prose.is_only_change.cache_clear()
    last = results.read()
    if stale := [name for name, part in suite.parts.items() if staleness(part, last.get(name))]:
        print(f"still stale: {', '.join(stale)}")
    if runner.pending:
        print(f"deploy/dev/prove --resume repeats {', '.join(runner.pending)}")
    return 1 if runner.pending else 0


def main() -> int:
    options = arguments()
    for number in signal.SIGINT, signal.SIGTERM, signal.SIGHUP:
        # Under nohup, SIGHUP stays ignored.
        if number != signal.SIGHUP or signal.getsignal(number) != signal.SIG_IGN:
            signal.signal(number, signal.default_int_handler)
    try:
        suite = table.read(options.all_cases)
        parts = select(suite.parts, options)
        if options.budget is not None:
            parts = within(options.budget, parts, options.at_once)
        if options.list:
            signal.signal(signal.SIGPIPE, signal.SIG_DFL)
            show(parts, options.at_once)
        elif parts:
            return run(suite, parts, options.at_once)
        else:
            print("no part needs to run")
        return 0
    except (UsageError, workspace.SetupError) as error:
        print(f"deploy/dev/prove: {error}", file=sys.stderr)
        return 2 if isinstance(error, UsageError) else 1
    except KeyboardInterrupt:
        print("deploy/dev/prove: interrupted; continue with deploy/dev/prove --resume", file=sys.stderr)
        return 130


if __name__ == "__main__":
    sys.exit(main())
