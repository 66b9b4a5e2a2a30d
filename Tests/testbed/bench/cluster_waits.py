"""How long an operator of a cluster waits: for each command, each GET route of the HTTP API, and each kind of console page."""

import html
import http.client
import os
import re
import statistics
import sys
import time
from collections.abc import Callable, Iterator
from contextlib import closing
from functools import partial
from typing import Any
from urllib.parse import parse_qsl, urlencode, urlsplit

from testbed.bench import alone, fleet
from testbed.bench.crowd import PLAIN_TLS
from testbed.clients.api import API, Caller, Reply, add_token
from testbed.clients.console import Console
from testbed.hosts.regions import AGENTS, APPLICATION, EAST, REGIONS, WEST
from testbed.suites.lab.wan import OFFICE
from testbed.support.answer import DONE, FAILED, REFUSED, expect
from testbed.support.programs import DEADLINE, Failure

#: Words in capitals are replaced by examples. The commands of one line run in turn, because each needs or undoes another.
COMMANDS = """
status
status APPLICATION
ready
ready APPLICATION
recovery-points
explain REGION
map APPLICATION
map APPLICATION --svg
objectives
objectives APPLICATION --history
plan check PLAN --live
plan diff PLAN
plan show APPLICATION
plan history APPLICATION
drill list
drill due
failover APPLICATION --dry-run --reason TEXT
switchover APPLICATION --dry-run --reason TEXT
failback APPLICATION --dry-run --reason TEXT
incidents list --all
incidents show INCIDENT
executions list
executions show EXECUTION
executions follow EXECUTION
report INCIDENT
report INCIDENT --html
report EXECUTION
actions list
agents list
agents census
controllers list
journal tail
token list
pki list --dir PKI
control-plane backup take BACKUP; control-plane backup verify BACKUP
plan apply PLAN --reason TEXT
plan review APPLICATION --reason TEXT
incidents note INCIDENT TEXT
notify test log --application APPLICATION
token add ci --role viewer --for 1d; token remove ci
freeze APPLICATION --reason TEXT; unfreeze APPLICATION --reason TEXT
freeze --reason TEXT; unfreeze --reason TEXT
pause APPLICATION --reason TEXT; resume APPLICATION --reason TEXT
pause --reason TEXT; resume --reason TEXT
agents drain AGENT --reason TEXT; agents undrain AGENT --reason TEXT
"""
#: The exit codes that are verdicts, unless the command also prints an error.
VERDICTS = {"ready": FAILED, "drill due": FAILED, "--live": FAILED, "--dry-run": REFUSED}

Rows = Iterator[tuple[str, float]]


def measure(lab: Any, applications: int, agents: int, runs: int) -> dict[str, Any]:
    examples = prepare(lab, applications, agents)
    # On a workstation the operator's programs would not yield to the cluster's, which have this priority.
    os.nice(-10)
    interfaces = {"console": pages(lab, runs), "api": routes(lab, examples, runs), "cli": commands(lab, examples, runs)}
    return {"rows": [{"interface": interface, "work": work, "seconds": seconds}
                     for interface, rows in interfaces.items() for work, seconds in rows]}


def prepare(lab: Any, applications: int, agents: int) -> dict[str, str]:
    """Starts the cluster and has the shop fail over. Returns an example of each parameter."""
    lab.cluster.environment |= PLAIN_TLS
    # The operator's distance would hide Holdfast's share. The regions stay 62 to 140 ms apart.
    lab.wan.round_trips |= {lab.wan.link(OFFICE, region): 0 for region in REGIONS}
    fleet.prepare(lab, applications - 1, every="15s")
    lab.units.kill(f"shop-{EAST.name}")
    ended = lab.record("execution.ended", fleet.PATIENCE, matches=lambda end: end["execution"].startswith(APPLICATION))
    expect(ended["outcome"] == "succeeded", f"the shop has failed over: {ended}")
    lab.units.start_missing(EAST)
    lab.wait("all regions to be healthy again", fleet.PATIENCE, lambda: fleet.is_healthy(lab))
    if agents > len(AGENTS):
        fleet.add_agents(lab, agents - len(AGENTS))
    plan = lab.cluster.plan_file(lab.operate("plan", "show", APPLICATION).must_be(DONE).text)
    incident = next(one for one in lab.ask("incidents", "list", "--all") if APPLICATION in one["applications"])
    return {"APPLICATION": APPLICATION, "REGION": WEST.name, "EXECUTION": ended["execution"], "INCIDENT": incident["id"],
            "AGENT": EAST.agents[-1], "PLAN": str(plan), "PKI": str(lab.cluster.authority.directory),
            "BACKUP": str(lab.directory / "backup"), "TEXT": "benchmark"}


def timed(work: Callable[[], object]) -> float:
    began = time.perf_counter()
    work()
    return time.perf_counter() - began


def median(seconds: list[float]) -> float:
    """The first run is the warm-up."""
    return round(statistics.median(seconds[1:]), 4)


def commands(lab: Any, examples: dict[str, str], runs: int) -> Rows:
    def run(command: str) -> None:
        words = [examples.get(word, word) for word in command.split()]
        is_offline = command.startswith(("pki", "control-plane backup verify"))
        answer = lab.cluster.tool.try_offline(*words) if is_offline else lab.cluster.tool.try_once(*words)
        if answer.error or not any(part in command and answer.code == code for part, code in VERDICTS.items()):
            answer.must_be(DONE)

    for line in COMMANDS.strip().splitlines():
        seconds: dict[str, list[float]] = {command: [] for command in line.split("; ")}
        for _ in range(1 + runs):
            (lab.directory / "backup").unlink(missing_ok=True)
            for command, times in seconds.items():
                times.append(timed(partial(run, command)))
        yield from ((command.removesuffix(" --reason TEXT"), median(times)) for command, times in seconds.items())


def routes(lab: Any, examples: dict[str, str], runs: int) -> Rows:
    api = API(lab)
    caller = Caller(api.port, add_token(lab, "benchmark", "viewer"))

    def get(path: str) -> Reply:
        return caller.ask(path.removeprefix("/v1")).must_be(200)

    for route, methods in sorted(get("/openapi.json").view["paths"].items()):
        if "get" not in methods or "text/event-stream" in methods["get"]["responses"]["200"]["content"]:
            continue
        required = [one for one in methods["get"]["parameters"] if one["required"]]
        if missing := [one["name"] for one in required if one["name"].upper() not in examples]:
            raise Failure(f"GET {route} has no example of {', '.join(missing)}: add one to prepare() in cluster_waits.py")
        values = {one["name"]: examples[one["name"].upper()] for one in required}
        query = urlencode({one["name"]: values[one["name"]] for one in required if one["in"] == "query"})
        path = f"{route.format_map(values)}?{query}".removesuffix("?")
        yield route, median([timed(partial(get, path)) for _ in range(1 + runs)])
    api.program.kill()


def pages(lab: Any, runs: int) -> Rows:
    console = Console(lab)
    root = urlsplit(console.overview).path
    headers = {"origin": f"http://127.0.0.1:{console.port}", "content-type": "application/x-www-form-urlencoded"}

    def request(link: str, form: str | None = None) -> Reply:
        with closing(http.client.HTTPConnection("127.0.0.1", console.port, timeout=DEADLINE)) as connection:
            connection.request("POST" if form else "GET", root + link, form, headers)
            answer = connection.getresponse()
            return Reply(answer.status, answer.headers, answer.read().decode())

    def load(link: str) -> str:
        # A slow page is preceded by placeholders, which a browser follows in the same way.
        while (reply := request(link)).status == http.client.ACCEPTED:
            pass
        expect(reply.status == 200, f"the console answers /{link} with 200, not {reply.status}: {reply.text}")
        return reply.text

    signed_in = request("sign-in", urlencode({"code": console.address})).must_be(303)
    headers["cookie"] = signed_in.headers["set-cookie"].partition(";")[0]
    links, seen = [""], set()
    while links:
        link = links.pop(0)
        if (kind := kind_of(link)) not in seen:
            seen.add(kind)
            yield kind, median([timed(partial(load, link)) for _ in range(1 + runs)])
            links += map(html.unescape, re.findall(f'<a [^>]*href="{root}([^"#]*)', load(link)))
            # The shop has the history.
            links.sort(key=lambda one: APPLICATION not in one)
    console.program.kill()


def kind_of(link: str) -> str:
    """The link without its names and values. A confirmation page keeps its command, which decides what it computes."""
    path, _, query = link.partition("?")
    fields = dict(parse_qsl(query))
    if "order" in fields:
        return f"/{path}?order={fields['order'].split()[0]}"
    segments = ["NAME" if place == 1 else segment for place, segment in enumerate(path.split("/"))]
    return f"/{'/'.join(segments)}?{'&'.join(sorted(fields))}".removesuffix("?")


def main() -> int:
    options = alone.options()
    options.add_argument("--applications", type=fleet.positive, required=True, help="including the lab's shop")
    options.add_argument("--agents", type=fleet.positive, required=True, help=f"including the lab's {len(AGENTS)}, which always run")
    options.add_argument("--runs", type=fleet.positive, required=True)
    chosen = options.parse_args()
    return int(alone.tell(chosen.binaries, lambda lab: measure(lab, chosen.applications, chosen.agents, chosen.runs)))


if __name__ == "__main__":
    sys.exit(main())
