"""A system under test on six hosts with systemd. Clients write to both databases all the time, over TCP and the Unix socket."""

from abc import ABC, abstractmethod
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import AbstractContextManager, ExitStack, contextmanager
from pathlib import Path

from testbed.clients.writes import Write, writes
from testbed.hosts.systemd import Machine
from testbed.suites.operations.cluster import ShopCluster
from testbed.suites.self_failures.cases import Breakage
from testbed.suites.self_failures.faults import FAULTS, Service, replaced
from testbed.support.claims import wait_for

#: How the names of each client's writes begin.
CLIENTS: dict[str, str] = {"TCP": "job-", "the socket": "socket-"}
SOCKET_RULE: str = "local shop shop trust"
WRITER_UNIT: str = "[Service]\nExecStart=/usr/bin/python3 /srv/socket_writer.py\n"


class System(ABC):
    #: The command that reaches etcd from a member's host.
    etcdctl: str

    def __init__(self, work: Path) -> None:
        self.cluster = ShopCluster(work)
        self.home: Machine = self.cluster.home
        self.away: Machine = self.cluster.away
        #: Where `holdfast init` puts the controllers c1 to c3, and etcd.
        self.members: list[Machine] = [self.cluster.witness.first, self.cluster.east.hosts[1], self.cluster.west.hosts[1]]
        for host in self.home, self.away:
            self.cluster.install_shop(host)
            host.write("/srv/socket_writer.py", Path(__file__).with_name("socket_writer.py").read_text())
            host.write("/etc/systemd/system/socket-writer.service", WRITER_UNIT)

    @abstractmethod
    def set_up(self) -> None:
        """Starts the databases, the clients and the system."""

    @abstractmethod
    def is_ready(self) -> bool:
        """Whether all its parts work, and it would fail over."""

    @abstractmethod
    def has_moved(self) -> bool:
        """Whether it has ever taken the primary's role away from `home`."""

    @abstractmethod
    def grace(self) -> float:
        """For how many seconds from now a fault may stay without effect, so that writes prove nothing."""

    @abstractmethod
    def agent(self, host: Machine) -> Service: ...

    @abstractmethod
    def controllers(self) -> list[Service]:
        """The leader first."""

    @abstractmethod
    def etcd(self) -> list[Service]: ...

    def attempts(self, *hosts: Machine, since: float = 0) -> list[Write]:
        """By default those on both databases."""
        return [one for host in hosts or (self.home, self.away) for one in writes(host) if one.asked > since]

    def takes_writes(self, *hosts: Machine, since: float) -> bool:
        """Whether every client has had a write acknowledged that it sent after that instant."""
        taken: list[str] = [one.name for one in self.attempts(*hosts, since=since) if one.is_taken]
        return all(any(name.startswith(prefix) for name in taken) for prefix in CLIENTS.values())

    def fault(self, breakage: Breakage) -> AbstractContextManager[None]:
        """Chooses the services now, while the leader can be asked for; entering the result injects the fault."""
        controllers: list[Service] = self.controllers()
        if breakage.fault == "over-quota":
            return self.over_quota(controllers)
        services: dict[str, list[Service]] = {
            "primary-agent": [self.agent(self.home)], "standby-agent": [self.agent(self.away)], "etcd": self.etcd(),
            "one-controller": controllers[:1], "two-controllers": controllers[:2], "all-controllers": controllers}
        return at_once(FAULTS[breakage.fault], services[breakage.part])

    @contextmanager
    def over_quota(self, controllers: list[Service]) -> Iterator[None]:
        """etcd raises its NOSPACE alarm, and then the controllers restart."""
        def with_small_quota(member: Service) -> AbstractContextManager[None]:
            return replaced(member, member.configuration, f"{member.host.read(member.configuration)}\nETCD_QUOTA_BACKEND_BYTES=4096\n")

        def ask(words: str) -> str:
            answer = self.members[0].type(f"{self.etcdctl} {words}")
            return answer.text + answer.error

        with at_once(with_small_quota, self.etcd()):
            wait_for("etcd to be full", lambda: "database space exceeded" in ask("put ballast 1"))
            for controller in controllers:
                controller.restart()
            yield
        wait_for("etcd to accept writes", lambda: ask(f"alarm disarm >/dev/null && {self.etcdctl} put ballast 1").strip() == "OK")


@contextmanager
def at_once(fault: Callable[[Service], AbstractContextManager[None]], services: list[Service]) -> Iterator[None]:
    stacks: list[ExitStack] = [ExitStack() for _ in services]
    with ThreadPoolExecutor(len(services)) as pool:
        list(pool.map(ExitStack.enter_context, stacks, map(fault, services)))
        yield
        list(pool.map(ExitStack.close, stacks))
