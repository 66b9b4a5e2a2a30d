"""The console with many applications and agents: time to paint, cost per viewer, and the effect on failovers."""

import http.client
import os
import signal
import statistics
import sys
import threading
import time
from collections.abc import Callable
from contextlib import suppress
from typing import Any

from testbed.bench import alone, fleet
from testbed.bench.crowd import PLAIN_TLS
from testbed.bench.usage import Usage
from testbed.clients.browser import Browser
from testbed.clients.console import Console
from testbed.hosts.regions import AGENTS
from testbed.support.answer import DONE

TABS, LOADS = 7, 5
#: Whether the console runs. In this order, a machine that gets slower or faster meanwhile does so for both.
TURNS = [True, False, False, True] * 2
MOVES_A_TURN = 4
#: In seconds, for the console to catch up or for its last question to be answered.
BETWEEN_TURNS = 5
#: In seconds. A move that is refused, or is not done by then, counts with this, and is reported.
LONGEST_MOVE = 20.0
PAINTED = "return performance.getEntriesByName('first-contentful-paint')[0]?.startTime"
ANSWERED = "const one = performance.getEntriesByType('navigation')[0]; return one.responseEnd - one.requestStart"


def measure(lab: Any, applications: int, agents: int) -> dict[str, Any]:
    lab.cluster.environment |= PLAIN_TLS
    # Checks every 5 s, and the shops that answer them, would take one of two processors.
    priorities = fleet.prepare(lab, applications, every="15s")
    fleet.add_agents(lab, agents - len(AGENTS))
    # On a workstation it would not compete with the cluster's programs, which saturate both CPUs here.
    os.nice(-10)
    console = Console(lab)
    os.nice(10)
    paints, cookie = paint(lab, console)

    def read() -> int:
        connection = http.client.HTTPConnection("127.0.0.1", console.port)
        connection.request("GET", "/" + console.overview.split("/", 3)[3], headers={"cookie": cookie})
        return len(connection.getresponse().read())

    before = Usage(console.program).processor_seconds
    sizes = [read() for _ in range(200)]
    cost = (Usage(console.program).processor_seconds - before) / len(sizes)
    for _ in range(TABS):
        threading.Thread(target=keep_reading, args=[read], daemon=True).start()
    return paints | {"kb": round(max(sizes) / 1000), "processor_ms_a_page": round(cost * 1000, 1)} | move(lab, console, list(priorities))


def paint(lab: Any, console: Console) -> tuple[dict[str, Any], str]:
    """The figures, and the browser's cookie."""
    browser = Browser(lab, has_own_share=True)
    browser.open(console.address)
    browser.read("applications", "h1")
    cookie = f"holdfast={browser.driver.get_cookies()[0]['value']}"
    paints, answers = [], []
    for _ in range(LOADS):
        browser.open("about:blank")
        time.sleep(3)
        browser.open(console.overview)
        paints.append(browser.wait_for("a paint", lambda: browser.script(PAINTED)))
        answers.append(browser.script(ANSWERED))
    # It would take CPU time from the controller; on a workstation it has its own CPUs.
    browser.end()
    return {"first_paint_ms": round(statistics.median(paints)), "slowest_paint_ms": round(max(paints)),
            "answered_ms": round(statistics.median(answers))}, cookie


def keep_reading(read: Callable[[], int]) -> None:
    """Behaves like an open tab until the console is stopped at teardown."""
    with suppress(OSError, http.client.HTTPException):
        while True:
            read()
            time.sleep(1)


def move(lab: Any, console: Console, applications: list[str]) -> dict[str, Any]:
    """One application after the other, while the console runs and while it is paused."""
    seconds: dict[bool, list[float]] = {True: [], False: []}
    moves = min(MOVES_A_TURN, len(applications) // len(TURNS))
    for is_watched in TURNS:
        console.program.process.send_signal(signal.SIGCONT if is_watched else signal.SIGSTOP)
        time.sleep(BETWEEN_TURNS)
        seconds[is_watched] += [fail_over(lab, applications.pop()) for _ in range(moves)]
    return {name: {"moves": len(times), "unfinished": times.count(LONGEST_MOVE),
                   "quartiles": [round(one, 2) for one in statistics.quantiles(times)]}
            for name, times in (("watched", seconds[True]), ("unwatched", seconds[False]))}


def fail_over(lab: Any, application: str) -> float:
    """Seconds from the command to the end of its runbook."""
    ordered = time.time()
    if lab.order("failover", application, "--no-follow").code != DONE:
        return LONGEST_MOVE
    # The journal has the time, and its reader may be late.
    while time.time() < ordered + 3 * LONGEST_MOVE:
        if end := lab.journal.first("execution.ended", ordered, lambda fields: is_success(fields, application)):
            return min(float(end[0] - ordered), LONGEST_MOVE)
        time.sleep(0.2)
    return LONGEST_MOVE


def is_success(end: dict[str, Any], application: str) -> bool:
    return bool(end["outcome"] == "succeeded" and end["execution"].startswith(f"{application}-"))


def main() -> int:
    options = alone.options()
    options.add_argument("--applications", type=int, required=True)
    options.add_argument("--agents", type=int, required=True)
    chosen = options.parse_args()
    if chosen.applications < len(TURNS):
        options.error(f"--applications must be at least {len(TURNS)}")
    return int(alone.tell(chosen.binaries, lambda lab: measure(lab, chosen.applications, chosen.agents), controllers=1))


if __name__ == "__main__":
    sys.exit(main())
