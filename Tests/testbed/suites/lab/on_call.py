"""An on-call engineer in the laboratory, who has only the pages and `holdfast status`. One cluster serves many incidents.

HOLDFAST_INCIDENTS=NAME,… selects incidents of a scenario by the names of their functions.
"""

import os
import re
import time
from collections.abc import Callable
from textwrap import indent

from testbed.clients.orders import orders
from testbed.clusters.printshop import plans
from testbed.clusters.printshop.cluster import PLAN
from testbed.clusters.printshop.pages import make_pager, with_webhook
from testbed.clusters.printshop.postgres import Postgres, looked_at
from testbed.hosts.regions import EAST, REGIONS, WEST, Region, other
from testbed.services.pager import Message
from testbed.suites.lab.lab import CUSTOMER, Lab
from testbed.suites.lab.wan import OFFICE
from testbed.support.answer import DONE, REFUSED, Answer
from testbed.support.programs import Failure

REJOIN = "holdfast-agent database rejoin main"


def run_incidents(lab: Lab, *incidents: Callable[["OnCall"], None]) -> None:
    """Each begins and ends with a cluster that is ready. Wrong texts are collected, so that one run shows all of them."""
    known = {incident.__name__: incident for incident in incidents}
    names = [name for name in os.environ.get("HOLDFAST_INCIDENTS", "").split(",") if name] or list(known)
    if unknown := [name for name in names if name not in known]:
        raise Failure(f"HOLDFAST_INCIDENTS: this scenario has no incident {', '.join(unknown)}; it has {', '.join(known)}")
    on_call = OnCall(lab)
    for name in names:
        on_call.handle(known[name])
    if on_call.defects:
        raise Failure("\n".join(on_call.defects))


def first_lines(text: str) -> str:
    return "\n".join(text.splitlines()[:2])


class OnCall:
    def __init__(self, lab: Lab) -> None:
        """Starts the cluster. After one move, the cool-down holds every further automatic failover."""
        self.lab, self.active = lab, EAST
        self.incident, self.began = "", time.monotonic()
        #: Pages with these words in their title have another root cause than the incident.
        self.unrelated: list[str] = []
        self.defects: list[str] = []
        lab.build()
        # In the office, it outlives every region.
        self.pager = make_pager(lab.directory, address=OFFICE.address)
        self.postgres = Postgres(lab)
        lab.start_cluster()
        plan = plans.with_promotion(looked_at(with_webhook(lab.with_long_leases(PLAN), OFFICE.address)))
        # Texts need no fine timing, and a saturated machine would add incidents of its own.
        plan = plan.replace("every: 500ms", "every: 1s")
        # Two probes of a dead region then take up to 5 s to time out. Until then it is seen up, and must not be confirmed as isolated.
        plan = plans.changed(plan, "  confirm: 4s\n", "  confirm: 6s\n")
        # With a shorter recovery period than that, every fault would count as flapping before it is confirmed.
        plan = plans.changed(plan, "  recover: 4s\n", "  recover: 6s\n  cool_down: 1h\n")
        for probe in lab.writers.probes:
            probe.period = 0.5
        lab.apply_plan(plan)
        lab.writers.start()
        self.orders = self.postgres.start_customer(CUSTOMER, OFFICE, EAST, WEST)
        self.wait_until_ready()

    @property
    def standby(self) -> Region:
        return other(self.active)

    def handle(self, incident: Callable[["OnCall"], None]) -> None:
        self.incident, self.began = incident.__name__.replace("_", " "), time.monotonic()
        self.unrelated = []
        print(f"== {self.incident}", flush=True)
        try:
            incident(self)
            self.wait_until_ready()
        finally:
            for message in self.pager.messages:
                if message.at > self.began:
                    text = message.text if message.severity == "page" else message.title
                    self.show(f"{message.severity} {message.key}", text, message.at)
        print(f"ready again after {time.monotonic() - self.began:.0f} s", flush=True)

    def show(self, what: str, text: str, at: float | None = None) -> None:
        print(f"{what}, after {(at or time.monotonic()) - self.began:.0f} s:\n{indent(text.strip(), '    ')}", flush=True)

    def check(self, holds: object, claim: str) -> None:
        if not holds:
            self.defects.append(f"{self.incident}: not so: {claim}")

    # Reading

    def pages(self, since: float | None = None) -> list[Message]:
        return [page for page in self.pager.pages
                if page.at > (since or self.began) and not any(words in page.title for words in self.unrelated)]

    def read_page(self, *causes: str, since: float | None = None) -> str:
        """The page that wakes the on-call is the first one. Its first two lines have to name the causes."""
        text: str = self.lab.wait_for("a page", lambda: self.pages(since))[0].text
        self.check(all(cause in first_lines(text) for cause in causes), f"the page begins with {causes}: {first_lines(text)}")
        return text

    def read_status(self, *causes: str, command: str = "") -> str:
        """Waits until the first two lines name the causes, and the last one begins with the command."""
        text = self.wait_for_status(causes, command)
        self.show("holdfast status", "\n".join([text.partition("\n\n")[0], "…", *text.splitlines()[-2:]]))
        return text

    def wait_for_status(self, causes: tuple[str, ...], command: str = "") -> str:
        text = ""

        def matches() -> bool:
            nonlocal text
            text = self.lab.cluster.tool.try_once("status").text.strip()
            return all(cause in first_lines(text) for cause in causes) and text.rpartition("\n")[2].startswith(command)

        try:
            self.lab.wait_for(f"status to begin with {causes} and end with `{command}`", matches)
        except Failure as failure:
            raise Failure(f"{text}\n{failure}") from failure
        return text

    def expect_one_incident(self) -> None:
        """Also while the cluster recovers."""
        self.wait_until_ready()
        titles = {page.key: page.title for page in self.pages()}
        self.check(len(titles) == 1, f"all pages belong to one incident: {titles}")

    # Acting

    def type(self, command: str, region: Region | None = None) -> Answer:
        """In a shell in the office, or on a host of the region."""
        cluster = self.lab.cluster
        answer: Answer = cluster.tool.answer([
            *(["nsenter", f"--net={region.network}"] if region else []), "env", f"--chdir={cluster.directory}",
            f"PATH={cluster.binaries}:{os.environ['PATH']}", f"HOLDFAST_CONFIG={cluster.directory}/operator.yaml", "sh", "-c", command])
        answer.command = command
        self.show(f"$ {command}", answer.text + answer.error)
        return answer

    def follow(self, text: str) -> Answer:
        """Types the last line, on the host that the line before it names."""
        purpose, command = text.splitlines()[-2:]
        hosts = re.findall(r"the host of ([\w-]+)", purpose)
        region = next((region for region in REGIONS if set(hosts) & set(region.agents)), None)
        answer = self.type(command, region)
        # A rejoin first counts the diverged transactions, and ends with the command that saves them.
        if answer.code == REFUSED and command.startswith(REJOIN):
            answer = self.type(answer.text.splitlines()[-1], region)
        return answer.must_be(DONE)

    # Recovery

    def wait_for_move(self) -> None:
        self.active = self.standby
        self.lab.wait_for_orders(self.active)
        self.read_status("Customers can use", f"has moved to {self.active.name}")

    def rejoin_old_primary(self) -> None:
        # It pages if its rejoin takes long.
        self.unrelated.append("is the old primary")
        self.follow(self.read_status(f"the database main in {self.standby.name} is the old primary", command=REJOIN))

    def wait_until_ready(self) -> None:
        """Waits until Holdfast reports ready, every page is resolved, and a new write has reached the standby."""
        lab, since = self.lab, time.time()
        self.wait_for_status(("all is well",))
        lab.wait_until_well(self.active)
        lab.wait_until_connected()
        lab.wait_for("ready to say yes", lambda: lab.operate("ready").code == DONE)
        lab.wait_for("every page to be resolved", lambda: not self.pager.unresolved)
        written = lab.wait_for("a write", lambda: [one for one in orders(self.orders) if one.asked > since])[0]
        lab.wait_for("the standby to have it", lambda: written.number in self.postgres.kept(self.standby))
