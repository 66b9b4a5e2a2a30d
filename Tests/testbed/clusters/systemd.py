"""The guide's test cluster before Holdfast is installed: six hosts with systemd and ssh, and a workstation that serves DNS."""

import time
from pathlib import Path

from testbed.clusters.base import PAGER_PORT, TestCluster, side_by_side
from testbed.hosts.host import Diary
from testbed.hosts.sites import Site
from testbed.hosts.systemd import Machine, SystemdHost
from testbed.support.answer import DONE, NO_LEADER, expect

EAST, WEST, WITNESS = ([f"10.{region}.0.5", f"10.{region}.0.6"] for region in (1, 2, 3))
DESK, ROUTER = "10.9.0.5", "10.9.0.1"
#: The options of `holdfast init` that describe it.
INIT_OPTIONS = (f"--active us-east-1={','.join(EAST)} --standby us-west-2={','.join(WEST)} --witness eu-west-1={','.join(WITNESS)} "
                f"--dns-server {DESK} --dns-key dns.key --alerts http://{ROUTER}:{PAGER_PORT}/")


def prepare_copies(image: SystemdHost) -> None:
    """Each copy is a distinct machine that uses the workstation as its resolver, and accepts root's ssh from the others."""
    image.run("sh", "-ec", """: >/etc/machine-id
        ssh-keygen -q -N '' -t ed25519 -f /root/.ssh/id_ed25519; cp /root/.ssh/id_ed25519.pub /root/.ssh/authorized_keys
        echo "* $(cat /etc/ssh/ssh_host_ed25519_key.pub)" >/root/.ssh/known_hosts""")
    image.write("/etc/resolv.conf", f"nameserver {DESK}\n")


class SystemdCluster(TestCluster[Machine]):
    def __init__(self, work: Path, base: Path, name: str) -> None:
        """The hosts are copies of the image in `work`, an overlay on the tree `base`."""
        directory, lower = work / name, f"{work}/image/upper:{base}"
        directory.mkdir()
        diary = Diary(directory / "typed.log")
        *regions, outside = (Site[Machine](site, f"region{number}", f"10.{number}.0.0/24")
                             for site, number in (("us-east-1", 1), ("us-west-2", 2), ("eu-west-1", 3), ("outside", 9)))
        for site in regions:
            for number in 5, 6:
                Machine(site, number, directory, lower, diary)
        desk = Machine(outside, 5, directory, lower, diary)
        super().__init__(regions, desk, desk, ROUTER, diary)
        self.home, self.away = self.servers.hosts

    def host(self, address: str) -> Machine:
        return next(one for one in self.hosts if one.address == address)

    def power_on(self, names: list[str]) -> None:
        """These names resolve to the active region."""
        self.build_network()
        # Start from this thread: a host exits with the thread that started it.
        for host in self.hosts:
            host.power_on()
        side_by_side(Machine.plug_in, self.hosts)
        self.names.add("ns1", DESK)
        for name in names:
            self.names.add(name, self.home.address)
        self.start_name_server("/root/dns.key")

    def follow_check(self) -> list[str]:
        """Runs only the commands that `holdfast check` suggests, until every step is done. Returns those commands."""
        began = time.monotonic()
        typed: list[str] = []
        while True:
            view = self.desk.type("holdfast check --output json").view
            if all(step["isDone"] for step in view["steps"]):
                return typed
            if view["obstacles"]:
                expect(time.monotonic() - began < 600, f"the obstacles go away: {view['obstacles']}")
                continue
            expect(view["next"] not in typed, f"a step is done when its command has succeeded: {view['next']}")
            typed.append(view["next"])
            # The controllers may still be electing their leader; then nothing was done.
            end = time.monotonic() + 60
            while (answer := self.desk.type(view["next"])).code == NO_LEADER and time.monotonic() < end:
                time.sleep(1)
            answer.must_be(DONE)

    def close(self) -> None:
        for host in self.hosts:
            if host.is_running:
                host.power_off()
            host.remove_groups()
