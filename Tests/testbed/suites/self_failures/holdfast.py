"""Holdfast as `holdfast init` and the commands of `holdfast check` set it up, with the plan unedited."""

import re
from pathlib import Path

from testbed.hosts.systemd import Machine
from testbed.services.postgres import DebianServer
from testbed.suites.packages.cluster import INIT, open_shop
from testbed.suites.self_failures.faults import Service
from testbed.suites.self_failures.system import SOCKET_RULE, System
from testbed.support.answer import DONE

CONTROLLER_PORT: int = 7420
#: On which the standby's agents give their promises.
PROMISE_PORT: int = 7428
ETCD_PORTS: tuple[int, ...] = (7424, 7425)
#: In seconds after the end of a lease: a fence has closed by then.
FENCING: int = 8


class Holdfast(System):
    etcdctl: str = ("etcdctl --cacert /etc/holdfast/etcd-ca.crt --cert /etc/holdfast/etcd.crt --key /etc/holdfast/etcd.key "
                    f"--endpoints https://$(hostname -I | cut -d ' ' -f 1):{ETCD_PORTS[0]}")

    def set_up(self) -> None:
        DebianServer(self.home).allow(SOCKET_RULE)
        open_shop(self.cluster, is_rpm=False)
        for host in self.home, self.away:
            host.do("systemctl start socket-writer")
        for service in self.agent(self.home), self.agent(self.away), *map(self.controller, self.members), *self.etcd():
            for place, size in service.disks:
                service.host.do(f"mkdir -p {place} && mount -t tmpfs -o size={size},mode=755 tmpfs {place}")
        self.cluster.desk.do(INIT)
        self.cluster.follow_check()

    def is_ready(self) -> bool:
        """An open page would keep the next fault from sending its own."""
        if self.cluster.pager.unresolved:
            self.resolve_fence_closings()
        if self.cluster.pager.unresolved or self.cluster.desk.type("holdfast ready", is_noted=False).code != DONE:
            return False
        services: list[Service] = [self.agent(self.home), self.agent(self.away), *map(self.controller, self.members), *self.etcd()]
        return all(one.host.state(one.unit) == "active" for one in services)

    def resolve_fence_closings(self) -> None:
        """These incidents stay open in case the fence closes again."""
        answer = self.cluster.desk.type("holdfast status --output json", is_noted=False)
        for incident in answer.view["openIncidents"] if answer.code == DONE else []:
            if "keeps closing" in incident["title"] or "was closed for a while" in incident["title"]:
                self.cluster.desk.type(f"holdfast incidents resolve {incident['id']} --reason repaired")

    def has_moved(self) -> bool:
        answer = self.cluster.desk.type("holdfast status --output json", is_noted=False)
        return answer.code == DONE and answer.view["applications"][0]["epoch"] > 1

    def grace(self) -> float:
        """A planned stop extends the lease, so its remaining time is read from the fence."""
        lease: str = self.home.do("nft --json list set inet holdfast_shop lease")
        return max(map(int, re.findall(r'"expires": (\d+)', lease)), default=0) + FENCING

    @property
    def pki(self) -> Path:
        return self.cluster.desk.file("/root/acme/pki")

    def agent(self, host: Machine) -> Service:
        right: str = ", ".join(f'"{one.address}"' for one in self.members)
        wrong: str = ", ".join(f'"{one.address}:7402"' for one in self.members)
        return Service(host, "holdfast-agent", "/etc/holdfast/agent.yaml", (f"controllers: [{right}]", f"controllers: [{wrong}]"),
                       "/etc/holdfast/agent.crt", self.pki / "ca.crt", (CONTROLLER_PORT,), peer_ports=(PROMISE_PORT,),
                       disks=(("/var/lib/holdfast/agent", "16m"), ("/run/holdfast", "4m")))

    def controller(self, host: Machine) -> Service:
        return Service(host, "holdfast-controller", "/etc/holdfast/controller.yaml", (f":{ETCD_PORTS[0]}", ":7442"),
                       "/etc/holdfast/controller.crt", self.pki / "ca.crt", (CONTROLLER_PORT,),
                       disks=(("/var/lib/holdfast/controller", "256m"),), issuer="/etc/holdfast/issuer.crt", is_killed_to_restart=True)

    def controllers(self) -> list[Service]:
        leader: str = self.cluster.desk.type("holdfast status --output json", is_noted=False).must_be(DONE).view["leader"]
        first: int = int(leader.removeprefix("c")) - 1
        return [self.controller(host) for host in self.members[first:] + self.members[:first]]

    def etcd(self) -> list[Service]:
        return [Service(host, "holdfast-etcd", "/etc/holdfast/etcd.env", (f"0.0.0.0:{ETCD_PORTS[0]}", "0.0.0.0:7442"),
                        "/etc/holdfast/etcd.crt", self.pki / "etcd/ca.crt", ETCD_PORTS, disks=(("/var/lib/holdfast/etcd", "256m"),),
                        issuer="/etc/holdfast/etcd-issuer.crt") for host in self.members]
