"""The faults. Each is a context manager that injects on entry, and repairs on exit."""

from collections import Counter
from collections.abc import Iterator
from contextlib import AbstractContextManager, contextmanager
from itertools import count

from testbed.clusters.namespace import NamespaceCluster
from testbed.hosts.host import Host
from testbed.services.postgres import DebianServer
from testbed.support.answer import expect

Fault = AbstractContextManager[None]


class Injector:
    def __init__(self, cluster: NamespaceCluster) -> None:
        self.cluster: NamespaceCluster = cluster
        self.tables: Iterator[int] = count()
        #: A barrier and a fault may suspend the same process: it continues when both have ended.
        self.suspensions: Counter[tuple[Host, str]] = Counter()

    def fault(self, component: str, fault: str) -> Fault:
        if component == "link":
            return self.link_fault(fault)
        home, away = self.cluster.servers.hosts
        host, unit = {
            "primary": (home, self.cluster.servers.unit), "standby": (away, self.cluster.servers.unit),
            "source-agent": (home, "holdfast-agent"), "target-agent": (away, "holdfast-agent"),
            "nameserver": (self.cluster.names.host, "named"),
        }[component]
        match fault:
            case "killed":
                return self.killed(host, unit)
            case "hung":
                return self.suspended(host, self.processes(host, unit))
            case "disconnected" if unit == "holdfast-agent":
                controller: str = self.cluster.controller.address
                return self.filtered(host, input=f"ip saddr {controller} tcp dport != 80 drop",
                                     output=f"ip daddr {controller} tcp sport != 80 drop")
            case "disconnected":
                return self.filtered(host, input="iifname eth0 drop", output="oifname eth0 drop")
            case "unstartable":
                return self.unstartable(host, unit)
            case "stopped":
                return self.stopped(host, unit)
        raise ValueError(fault)

    def link_fault(self, fault: str) -> Fault:
        """A killed link resets connections, a hung one stays connected, and a disconnected one drops packets."""
        home, away = self.cluster.servers.hosts
        port: int = self.cluster.servers.port
        # Handshakes and acknowledgements still pass a hung link; only segments with data are longer than 80 bytes.
        verdict: str = {"killed": "reject with tcp reset", "hung": "ip length > 80 drop", "disconnected": "drop"}[fault]
        return self.filtered(away, **{
            hook: "; ".join(f"ip {peer} {home.address} tcp {end} {port} tcp flags & rst == 0 {verdict}" for end in ("sport", "dport"))
            for hook, peer in (("input", "saddr"), ("output", "daddr"))})

    def postmaster(self, host: Host) -> str:
        file: str = f"{self.cluster.servers.data}/postmaster.pid"
        expect(host.file(file).exists(), f"PostgreSQL runs on {host.label} when the fault is injected")
        return host.read(file).split()[0]

    def processes(self, host: Host, unit: str) -> list[str]:
        """Their IDs on that host, the parent first."""
        if unit != self.cluster.servers.unit:
            return host.read(f"/run/{unit}.pid").split()
        postmaster: str = self.postmaster(host)
        # Suspended first, so that it forks no child that the list would lack.
        return [postmaster, *host.do(f"kill -STOP {postmaster} && pgrep -d ' ' -P {postmaster}").split()]

    @staticmethod
    def signal(host: Host, name: str, processes: list[str]) -> None:
        """Some may have exited by now."""
        if processes:
            host.type(f"kill -{name} {' '.join(processes)} 2>/dev/null")

    @contextmanager
    def suspended(self, host: Host, processes: list[str]) -> Iterator[None]:
        self.suspensions.update((host, one) for one in processes)
        self.signal(host, "STOP", processes)
        yield
        self.suspensions.subtract((host, one) for one in processes)
        self.signal(host, "CONT", [one for one in processes if not self.suspensions[host, one]])

    @contextmanager
    def killed(self, host: Host, unit: str) -> Iterator[None]:
        self.signal(host, "KILL", self.processes(host, unit))
        yield
        host.do(f"systemctl start {unit}")

    @contextmanager
    def stopped(self, host: Host, unit: str) -> Iterator[None]:
        host.do(f"systemctl stop {unit}")
        yield
        host.do(f"systemctl start {unit}")

    @contextmanager
    def unstartable(self, host: Host, unit: str) -> Iterator[None]:
        DebianServer(host).set(shared_preload_libraries="uninstalled")
        with self.killed(host, unit):
            yield
            DebianServer(host).set(shared_preload_libraries="")

    @contextmanager
    def filtered(self, host: Host, **rules: str) -> Iterator[None]:
        """Takes nftables rules by hook."""
        table: str = f"table inet fault{next(self.tables)}"
        chains: str = " ".join(f"chain {hook} {{ type filter hook {hook} priority -400; {rule}; }};" for hook, rule in rules.items())
        host.do(f"nft 'add {table} {{ {chains} }}'")
        yield
        host.do(f"nft delete {table}")
