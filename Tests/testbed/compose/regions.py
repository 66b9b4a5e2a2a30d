"""The lab with a Docker host in each serving region, set up with deploy/examples/compose-cold."""

import http.client
import itertools
import shutil
import threading
import time
from contextlib import closing, suppress
from dataclasses import dataclass
from pathlib import Path

from testbed.clusters.printshop.plans import changed
from testbed.compose.engine import Engine
from testbed.compose.projects import Blog, content
from testbed.hosts.network import inside
from testbed.hosts.regions import APPLICATION, EAST, NAME, SERVING, Region
from testbed.paths import DEPLOY
from testbed.suites.lab.lab import PatientLab
from testbed.support.answer import expect
from testbed.support.programs import run

EXAMPLE = DEPLOY / "examples/compose-cold"


@dataclass
class Write:
    number: int
    region: Region
    sent: float
    acknowledged: float


class ComposeLab(PatientLab):
    poll_interval = 0.5

    def __init__(self, binaries: str, directory: Path) -> None:
        super().__init__(binaries, directory)
        self.blogs: dict[str, Blog] = {}
        self.writes: list[Write] = []
        self.numbers = itertools.count(1)

    def deploy(self) -> None:
        """Starts the blog in the east, the cluster, and a client for each region that ignores DNS."""
        self.build()
        self.cluster.make_files({})
        password, repository = self.directory / "restic.password", self.directory / "repository"
        password.write_text("a test")
        run("restic", "init", "--no-cache", "--repo", repository, "--password-file", password)
        section = changed((EXAMPLE / "agent.yaml").read_text(), "  blog:", f"  {APPLICATION}:")
        section = changed(section, "sftp:backups.example.com:/blog", str(repository))
        section = changed(section, "take: {", "take: {allow_local: true, ").replace("/etc/holdfast", str(self.directory))
        for region in SERVING:
            del self.units.units[f"shop-{region.name}"]
            file = self.agent_file(region)
            lines = [line for line in file.read_text().splitlines() if not line.startswith("fences:")]
            file.write_text("\n".join([*lines, section]))
            self.blogs[region.name] = Blog(Engine(self.directory / region.name, region.network, self.cluster.binaries))
            self.start_host(region)
        blog = self.blogs[EAST.name]
        blog.install()
        project = blog.engine.file(blog.directory)
        shutil.copy(EXAMPLE / "compose.override.yaml", project)
        (project / "compose.yaml").write_text((project / "compose.yaml").read_text().replace("unless-stopped", "always"))
        blog.up().write(0)
        self.start_programs()
        self.apply_plan(self.plan())
        self.names.start()
        self.journal.start()
        for region in SERVING:
            threading.Thread(target=self.keep_writing, args=[region], daemon=True).start()

    @staticmethod
    def plan() -> str:
        text = changed((EXAMPLE / "plan.yaml").read_text(), "application: blog", f"application: {APPLICATION}")
        text = changed(text, "{confirm: 3m}", "{confirm: 4s, recover: 4s, silence_after: 6s, lease: {ttl: 15s}}")
        text = changed(text, '{uses: webhook, with: {url: "https://alerts.example.com/holdfast"}}', "{uses: log}")
        return text.replace("blog.example.com", NAME).replace("/etc/holdfast", "/WORLD")

    def agent_file(self, region: Region) -> Path:
        return self.directory / f"{region.agents[0]}.yaml"

    def start_host(self, region: Region) -> None:
        """Starts the engine, but not yet the agent."""
        engine = self.blogs[region.name].engine
        engine.start()
        self.units.named(region.agents[0]).command = engine.command("holdfast-agent", "--config", self.agent_file(region))

    def reboot(self, region: Region) -> None:
        """Loses the fence's tables and the leases, and then does what the boot unit does. The agent must be down."""
        self.blogs[region.name].engine.kill()
        for family in ("inet", "bridge"):
            inside(region, "nft", "delete", "table", family, f"holdfast_{APPLICATION}")
        runtime = self.directory / "runtime" / region.agents[0]
        shutil.rmtree(runtime)
        runtime.mkdir()
        inside(region, self.cluster.binaries / "holdfast-agent", "--config", self.agent_file(region), "--fence-at-boot")
        self.start_host(region)

    def keep_writing(self, region: Region) -> None:
        while not self.units.is_over.wait(1):
            number, sent = next(self.numbers), time.time()
            connection = http.client.HTTPConnection(region.address, Blog.port, timeout=5)
            with suppress(OSError, http.client.HTTPException), closing(connection):
                connection.request("POST", f"{Blog.files}{number}", content(number))
                if connection.getresponse().status == 200:
                    self.writes.append(Write(number, region, sent, time.time()))

    def wait_for_orders(self, region: Region) -> None:
        since = time.time()
        self.wait_for(f"a write in {region.name}", lambda: any(one.region is region and one.sent > since for one in self.writes))

    def expect_safe(self) -> None:
        """The regions take turns, so the number of commits says which one may write."""
        commits = [at for at, kind, _ in self.journal.events if kind == "failover.epochCommitted"]
        stray = [one for one in self.writes if one.region is not SERVING[sum(at < one.sent for at in commits) % 2]]
        expect(self.writes and not stray, f"only the active region acknowledges writes: {stray[:3]}")
        expect(not self.journal.conflicts, f"all controllers have the same journal: {self.journal.conflicts[:3]}")
