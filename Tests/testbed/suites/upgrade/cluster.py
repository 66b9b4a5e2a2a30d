"""The shop's six hosts with the packages of two releases, and what must hold while they are upgraded."""

import re
import time
from collections.abc import Callable, Iterator
from concurrent.futures import Future, ThreadPoolExecutor
from contextlib import contextmanager
from itertools import pairwise
from pathlib import Path
from threading import Event
from typing import Any

from testbed.clients.writes import writes
from testbed.hosts.systemd import Machine
from testbed.suites.operations.cluster import ShopCluster, guide
from testbed.suites.packages.cluster import open_shop, set_up, unnoticed
from testbed.support.answer import DONE, expect
from testbed.support.programs import run

PAGE: str = "operate/upgrading.md"
#: Where `make_image` puts the packages on every host.
OLD, NEW = "/opt/packages", "/opt/upgrade"
#: Each release's CLI on the workstation, whichever is installed.
OLD_CLI, NEW_CLI = (f"{packages}/unpacked/usr/bin/holdfast" for packages in (OLD, NEW))
#: In seconds. The shop retries a broken connection, so its log alone would not show a short closing.
FENCE_SAMPLING: float = 0.2


class UpgradeCluster(ShopCluster):
    def __init__(self, work: Path) -> None:
        super().__init__(work)
        self.controllers: list[Machine] = []
        #: Those that the controllers accept.
        self.clis: list[str] = [OLD_CLI, NEW_CLI]
        #: What `--version` prints in each release.
        self.old_version: str = ""
        self.new_version: str = ""
        #: The journal before the upgrade.
        self.old_records: list[dict[str, Any]] = []

    def set_up(self, options: str, before: Callable[[], None] = lambda: None) -> None:
        """Keeps the timings of `holdfast init`: a longer lease would hide a slow restart."""
        open_shop(self, is_rpm=False)
        for packages in OLD, NEW:
            self.desk.do(f"cd {packages} && dpkg-deb -x holdfast_*.deb unpacked")
        self.old_version, self.new_version = (self.desk.do(f"{cli} --version").strip() for cli in (OLD_CLI, NEW_CLI))
        expect(self.old_version != self.new_version, f"the releases can be told apart, but both are {self.old_version}")
        before()
        set_up(self, f" {options}")
        self.home.do("holdfast-agent fence install shop --database shop")
        self.wait_until_ready()
        self.controllers = [host for host in self.agents if host.file("/etc/holdfast/controller.yaml").exists()]
        self.old_records = self.journal(OLD_CLI)
        self.desk.do(f"cp {NEW}/*.deb .")

    # The page

    @staticmethod
    def commands(heading: str, host: Machine | None = None) -> list[str]:
        """The commands under that heading, with `host` in place of the page's example."""
        return [re.sub(r"(?<=root@)[\d.]+", host.address, command) if host else command for command in guide(heading, PAGE)]

    # Observations

    def view(self, command: str, cli: str = "holdfast") -> Any:
        return self.desk.type(f"{cli} {command} --output json", is_noted=False).must_be(DONE).view

    def application(self) -> dict[str, Any]:
        return dict(self.view("status")["applications"][0])

    def journal(self, cli: str) -> list[dict[str, Any]]:
        """Only the fields that identify a record: a release may add others."""
        records: list[dict[str, Any]] = self.view("journal tail -n 1000", cli)
        return [{key: record[key] for key in ("position", "term", "controller", "at")} for record in records]

    def leader(self) -> Machine:
        """No region has more than one controller."""
        region: str = next(one["place"]["region"] for one in self.view("status")["controllers"] if one["isLeader"])
        return next(host for host in self.controllers if host.site.name == region)

    @staticmethod
    def running_version(host: Machine, unit: str) -> str:
        """That of the process, which differs from the installed one until the unit has restarted."""
        return host.do(f"/proc/{host.main_process(unit)}/exe --version").strip()

    def is_fence_open(self) -> bool:
        """Whether the kernel of the primary's host holds the permission to write."""
        listing: str = run("nsenter", f"--target={self.home.process}", "--net", "nft", "list", "set", "inet", "holdfast_shop", "lease")
        return "elements" in listing

    # The promise

    @contextmanager
    def undisturbed(self) -> Iterator[None]:
        """No write is refused, the fence stays open, nothing moves and no one is paged, until any earlier lease has expired."""
        began: float = time.monotonic()
        epoch: int = self.application()["epoch"]
        is_over: Event = Event()

        def closings() -> list[float]:
            found: list[float] = []
            while not is_over.wait(FENCE_SAMPLING):
                if not self.is_fence_open():
                    found.append(round(time.monotonic() - self.diary.began, 1))
            return found

        with ThreadPoolExecutor(1) as pool:
            closed: Future[list[float]] = pool.submit(closings)
            try:
                with unnoticed(self.home):
                    yield
            finally:
                is_over.set()
        expect(not closed.result(), f"the fence stays open, but was closed at {closed.result()[:3]} s of typed.log")
        reported: list[Any] = [lease["closings"] for agent in self.view("agents") for lease in agent["leases"] if "closings" in lease]
        expect(not reported, f"no agent reports that its fence has closed: {reported}")
        application: dict[str, Any] = self.application()
        expect((application["activeRegion"], application["epoch"]) == (self.east.name, epoch), f"nothing has moved: {application}")
        pages: list[str] = [page.text for page in self.pager.pages if page.at > began]
        expect(not pages, f"no one is paged: {pages}")
        taken: list[float] = [one.answered for one in writes(self.home) if one.answered > began]
        print(f"   {len(taken)} writes, at most {max(later - one for one, later in pairwise(taken)):.1f} s apart", flush=True)
