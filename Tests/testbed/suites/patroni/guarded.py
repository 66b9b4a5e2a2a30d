"""Holdfast over the two Patroni clusters, operated from the workstation with ssh."""

import re
import shutil
import time
from pathlib import Path
from typing import Any

from testbed.clusters.base import side_by_side
from testbed.hosts.namespace import NamespaceHost
from testbed.paths import DEPLOY
from testbed.suites.patroni.production import Order, Production, Region
from testbed.support.answer import DONE, REFUSED, Answer, expect

SSH: str = "IdentityFile /srv/key\nStrictHostKeyChecking no\nUserKnownHostsFile /dev/null\nLogLevel ERROR\n"
#: Holdfast's units, in the order of a boot: the fence closes before Patroni starts.
UNITS: list[str] = ["holdfast-boot-fence", "holdfast-etcd", "holdfast-controller", "holdfast-agent"]
STORAGE: str = "/srv/backups"


class Guarded(Production):
    #: Where the application should be.
    active: Region

    def prepare_hosts(self) -> None:
        """What the packages and the user's ssh set-up provide."""
        self.active = self.east
        self.desk.write("/etc/ssh/ssh_config", SSH)
        key: str = self.desk.do("ssh-keygen -q -t ed25519 -N '' -f key && cat key.pub")
        storage: Path = self.desk.directory / "storage"
        storage.mkdir()
        for host in self.hosts[:-1]:
            host.write("/etc/passwd", host.read("/etc/passwd").replace(":/root:", ":/srv:"))
            host.write("/srv/.ssh/authorized_keys", key, 0o600)
            host.do("chmod 755 /srv && mkdir -p /run/systemd/system && dropbearkey -t ed25519 -f /srv/host.key")
            host.serve("sshd", "/usr/sbin/dropbear -F -E -s -r /srv/host.key")
            shutil.copy(DEPLOY / "package.d/holdfast-controller/holdfast-etcd", host.file("/srv"))
            host.append("/etc/systemd/system/holdfast-etcd.service", "ExecStart=/srv/holdfast-etcd\n")
            host.file(STORAGE).symlink_to(storage)

    def init(self, options: str) -> Answer:
        """It names only one member of each region."""
        places: str = " ".join(f"--{role} {site.name}={site.hosts[0].address},{site.hosts[1].address}"
                               for role, site in zip(("active", "standby", "witness"), self.sites, strict=False))
        return self.holdfast(f"init acme --application shop --patroni {places} {options}")

    def allow_repeated_failovers(self) -> None:
        """By default, half an hour must pass between two automatic ones."""
        self.desk.do("grep -q cool_down acme/shop.yaml || sed -i '/^  confirm:/a\\  cool_down: 30s' acme/shop.yaml")

    def holdfast(self, words: str, is_noted: bool = True) -> Answer:
        return self.desk.type(f"holdfast {words}", is_noted=is_noted)

    def view(self, words: str) -> Any:
        return self.wait(f"an answer to {words}", lambda: (answer := self.holdfast(f"{words} --output json", False)).text and [answer.view])[0]

    @property
    def status(self) -> Any:
        return self.wait("a leader", lambda: self.view("status shop").get("applications"))[0]

    def boot(self, hosts: list[NamespaceHost]) -> None:
        for host in hosts:
            host.power_on()
            units: list[str] = host.read("/etc/systemd/enabled").split()
            host.write("/etc/systemd/enabled", "".join(f"{unit}\n" for unit in dict.fromkeys([one for one in UNITS if one in units] + units)))
        side_by_side(lambda host: host.do("mkdir -p /run/systemd/system && systemctl boot"), hosts)

    def settle(self) -> None:
        """Waits until the application is served where it should be, and all is well."""
        self.served(self.active)
        self.wait("every member to run", lambda: all(self.ask(host, "health") for host in self.servers))
        self.wait("readiness", lambda: self.holdfast("ready", False).code == DONE and all(
            region["verdict"] == "healthy" for region in self.status["regions"] if region["region"] != self.witness.name))
        expect(self.status["activeRegion"] == self.active.name, f"the application is in {self.active.name}")

    def move(self, command: str = "switchover") -> float:
        """A planned move, which must lose nothing. Returns how long writes paused."""
        began: float = time.monotonic()
        self.holdfast(f"{command} shop --reason planned").must_be(DONE)
        self.active = self.other(self.active)
        self.settle()
        expect(not self.missing(self.active, began), "a planned move loses nothing")
        return self.longest_pause(began)

    def rejoin(self) -> list[str]:
        """Types what `holdfast ready` advises, until it passes. Returns the orders in the files that the rejoin names."""
        saved: list[str] = []
        for _ in self.servers:
            remedy: Any = self.wait("advice", self.advice)
            if remedy is True:
                return saved
            host: NamespaceHost = next(one for one in self.servers if one.address == remedy["host"])
            answer: Answer = host.type(remedy["command"])
            # Just after an election, the advice may still name the former leader.
            if leader := re.search(r"only a replica: .* run this on (\S+)", answer.error):
                host = next(one for one in self.servers if one.address == leader[1])
                answer = host.type(remedy["command"])
            if answer.code == REFUSED:
                answer = host.type(answer.text.splitlines()[-1])
            for file in set(re.findall(r"/\S+\.sql\b", answer.must_be(DONE).text)):
                saved += re.findall(r"\w+-app-\d+", host.read(file))
            # Agents report every few seconds.
            since: float = time.monotonic()
            self.wait("new reports", lambda since=since, remedy=remedy: self.advice() != remedy or time.monotonic() > since + 20)
        expect(self.advice() is True, "the advice leads to readiness")
        return saved

    def advice(self) -> Any:
        """True if none is needed, or else the command for a host."""
        ready: Any = self.view("ready shop")[0]
        fixes: list[Any] = [obstacle.get("fix", {}) for obstacle in ready["obstacles"]]
        return ready["isReady"] or next((fix for fix in fixes if fix.get("host") and "rejoin" in fix.get("command", "")), None)

    def expect_one_writer(self) -> None:
        """No region takes an order that was asked for after the other one had taken over, until it has the application again."""
        turns: list[list[Order]] = []
        for order in self.orders():
            if not turns or turns[-1][0].region is not order.region:
                turns.append([])
            turns[-1].append(order)
        epoch: int = int(self.status["epoch"])
        expect(len(turns) <= epoch, f"orders changed their region {len(turns) - 1} times in {epoch} epochs")
