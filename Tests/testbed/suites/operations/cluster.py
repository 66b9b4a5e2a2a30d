"""Six hosts with systemd and a shop that tries to write in both regions all the time."""

import re
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path

from testbed.clients.writes import writes
from testbed.clusters.base import SHOP, SHOP_COMMAND, install_shop
from testbed.hosts.systemd import Machine
from testbed.paths import DEPLOY
from testbed.services.postgres import NEWER
from testbed.suites.applications.cluster import ApplicationCluster, wait_for
from testbed.suites.packages.cluster import INIT, confirmed, open_shop, pauses, stored, wait_until_guarded, wait_until_serving
from testbed.support.answer import DONE, expect

NEXT_VERSION: Path = NEWER / "16"


def guide(heading: str, page: str = "operate/maintenance.md") -> list[str]:
    """The commands in the code blocks under a heading of that page."""
    section = (DEPLOY / "guide" / page).read_text().split(f"# {heading}\n")[1].split("\n#")[0]
    commands = [line.strip() for block in re.findall(r"```\n(.*?)\s*```", section, re.DOTALL) for line in block.splitlines()]
    expect(commands, f"{page} has commands under {heading}")
    return commands


class ShopCluster(ApplicationCluster):
    def __init__(self, work: Path) -> None:
        super().__init__(work, "django", "tcp")
        # The shop takes their place: it logs every attempt.
        self.applications = []
        self.active: Machine = self.home

    def set_up(self, options: str, before: Callable[[], None] = lambda: None) -> None:
        """`before` runs while the shop serves without a cluster."""
        for host in self.serving:
            self.install_shop(host)
        open_shop(self, is_rpm=False)
        before()
        self.desk.do(f"{INIT} {options}")
        plan = "/root/acme/shop.yaml"
        self.replace_detection(plan)
        self.follow_check()
        self.wait_until_ready()

    @staticmethod
    def install_shop(host: Machine) -> None:
        install_shop(host, SHOP)
        host.write("/etc/systemd/system/shop.service", f"[Service]\nExecStart={SHOP_COMMAND}\n[Install]\nWantedBy=multi-user.target\n")

    def follow(self, commands: list[str]) -> None:
        for command in commands:
            self.desk.do(command)

    def wait_until_ready(self) -> None:
        wait_until_guarded(self)

    def wait_for_write(self) -> None:
        began = time.monotonic()
        wait_for("a write", lambda: any(one.is_taken and one.asked > began for one in writes(self.active)[-5:]))

    @contextmanager
    def uninterrupted(self) -> Iterator[None]:
        began = time.monotonic()
        yield
        self.wait_for_write()
        expect(not pauses(self.active, began), f"no write is refused, but they were for {pauses(self.active, began)} s")

    def move(self, command: str) -> None:
        self.desk.do(f"holdfast {command} shop --reason maintenance")
        self.active = self.servers.other(self.active)
        wait_until_serving(self.active)
        self.wait_until_ready()

    @staticmethod
    def reboot(host: Machine) -> None:
        host.machine.may_end = True
        host.type("systemctl poweroff")
        host.machine.process.wait(host.timeout)
        host.remove_groups()
        host.boot()

    @staticmethod
    def readdress(host: Machine, number: int) -> None:
        host.number = number
        host.do(f"ip -4 address flush dev eth0 && ip address add {host.address}/24 dev eth0 && ip route add default via {host.site.router}")

    def replace(self, host: Machine) -> None:
        """With an empty host that gets nothing of Holdfast but its bundle."""
        host.power_off()
        host.lose_disk()
        host.boot()
        if host in self.serving:
            self.install_shop(host)
            self.servers.on(host).start()
            host.do("systemctl enable --now shop")
        self.desk.type(f"ssh root@{host.address} sh < acme/hosts/{host.address}").must_be(DONE, "is set up")

    def expect_one_writer(self) -> None:
        """A write that the wrong region has accepted would be missing in the other."""
        self.wait_for_write()
        taken = confirmed(self.home) | confirmed(self.away)
        expect(taken <= stored(self.active), "the active database has every acknowledged write")
        wait_for("the standby to have them too", lambda: taken <= stored(self.servers.other(self.active)))
