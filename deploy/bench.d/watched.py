"""The console with many applications and agents: how soon it is painted, what a reader costs, and whether failovers notice it."""

import http.client
import os
import statistics
import sys
import threading
import time
from contextlib import suppress
from pathlib import Path
from typing import Any

import alone
import many
from crowd import PLAIN_TLS, Crowd, figures
from world.answer import DONE
from world.browser import Browser
from world.cluster import PLAN
from world.console import Console
from world.plans import changed
from world.regions import AGENTS, WITNESS, Region

TABS, LOADS = 7, 5
PAINTED = "return performance.getEntriesByName('first-contentful-paint')[0]?.startTime"
ANSWERED = "const one = performance.getEntriesByType('navigation')[0]; return one.responseEnd - one.requestStart"


def measure(lab: Any, applications: int, agents: int, is_watched: bool) -> dict[str, Any]:
    lab.cluster.environment |= PLAIN_TLS
    # Checks every 5 s, and the shops that answer them, would take one of two processors.
    priorities = many.prepare(lab, applications, every="15s")
    add_agents(lab, agents - len(AGENTS))
    facts = watch(lab) if is_watched else {}
    # The crowd goes on saying that the print shop is up, so that one stays.
    return facts | many.lose_their_region(lab, priorities, applications)


def add_agents(lab: Any, number: int) -> None:
    """In a region of their own, from which they watch one application."""
    region = Region("ap-south-1", WITNESS.address, [], False, WITNESS.network)
    plan = changed(PLAN, "    role: witness\n", f"    role: witness\n  {region.name}:\n    role: witness\n")
    address = lab.cluster.seats[0].address
    # A plan may name only a region that has agents.
    crowd = Crowd(lab, region, address)
    first = crowd.report_to(address, 2, many.PATIENCE)
    figures(first)
    lab.order("plan", "apply", lab.cluster.plan_file(plan)).must_be(DONE)
    first.kill()
    crowd.assigned = crowd.assignment(address)
    figures(crowd.report_to(address, number, 2 * many.PATIENCE))
    time.sleep(many.SETTLING)
    lab.wait("all to be well again", many.PATIENCE, lambda: all(
        one["briefing"]["service"] == "served" for one in lab.ask("status")["applications"]))


def watch(lab: Any) -> dict[str, float]:
    # On a desk neither would wait for the cluster's programs, which keep both processors busy here.
    os.nice(-10)
    console = Console(lab)
    os.nice(10)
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
    # It would take the processors from the controller; on a desk it has its own.
    browser.end()

    def read() -> int:
        connection = http.client.HTTPConnection("127.0.0.1", console.port)
        connection.request("GET", "/" + console.overview.split("/", 3)[3], headers={"cookie": cookie})
        return len(connection.getresponse().read())

    def tab() -> None:
        # Until the console is ended with all else.
        with suppress(OSError, http.client.HTTPException):
            while True:
                read()
                time.sleep(1)

    before = used(console)
    sizes = [read() for _ in range(200)]
    cost = (used(console) - before) / len(sizes)
    for _ in range(TABS):
        threading.Thread(target=tab, daemon=True).start()
    return {"first_paint_ms": round(statistics.median(paints)), "slowest_paint_ms": round(max(paints)),
            "answered_ms": round(statistics.median(answers)), "kb": round(max(sizes) / 1000), "processor_ms_a_page": round(cost * 1000, 1)}


def used(console: Console) -> float:
    """Seconds of a processor."""
    fields = Path(f"/proc/{console.program.process.pid}/stat").read_text().rsplit(")", 1)[1].split()
    return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")


def main() -> int:
    options = alone.options()
    options.add_argument("--applications", type=int, required=True)
    options.add_argument("--agents", type=int, required=True)
    options.add_argument("--watched", action="store_true")
    chosen = options.parse_args()
    return int(alone.tell(chosen.binaries, lambda lab: measure(lab, chosen.applications, chosen.agents, chosen.watched),
                          controllers=1))


if __name__ == "__main__":
    sys.exit(main())
