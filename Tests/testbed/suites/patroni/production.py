"""What a user has before Holdfast: in each of two regions, an application host (HAProxy, etcd) and two members (Patroni, PgBouncer).

Patroni has its default timings, and `failsafe_mode`.
"""

import itertools
import json
import time
import urllib.request
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from testbed.clusters.base import side_by_side
from testbed.clusters.namespace import SITES
from testbed.hosts.host import Diary
from testbed.hosts.namespace import NamespaceHost, install_programs
from testbed.hosts.sites import Site, build_router
from testbed.paths import BUILD
from testbed.support.claims import wait_for
from testbed.support.programs import run

Region = Site[NamespaceHost]

#: Where the hosts see .build/patroni, which the user postgres may be unable to reach.
ENVIRONMENT: Path = Path("/usr/lib/postgresql/patroni")
VERSIONS: dict[str, str] = {"3.0": "/usr/bin/patroni", "4.1": f"{ENVIRONMENT}/bin/python3 {ENVIRONMENT}/bin/patroni"}
PROGRAMS: str = "/usr/lib/postgresql/15/bin"
DATA: str = "/var/lib/postgresql/data"
SETTINGS: str = "/etc/postgresql/15/shop"
#: In seconds: several of Patroni's elections.
PATIENCE: int = 180
DIRECT: urllib.request.OpenerDirector = urllib.request.build_opener(urllib.request.ProxyHandler({}))
HAPROXY: str = """listen primary
    mode tcp
    bind 127.0.0.1:5000
    timeout connect 1s
    timeout client 1h
    timeout server 1h
    option httpchk GET /primary
    default-server check port 8008 inter 1s fastinter 500ms downinter 500ms fall 3 rise 1 on-marked-down shutdown-sessions
"""
PGBOUNCER: str = """[databases]
shop = host=127.0.0.1 user=shop password=shop
[pgbouncer]
listen_addr = 0.0.0.0
unix_socket_dir =
auth_type = any
pool_mode = transaction
server_login_retry = 0.5
log_connections = 0
log_disconnections = 0
"""
SCHEMA: str = """CREATE ROLE shop LOGIN PASSWORD 'shop'; CREATE DATABASE shop OWNER shop;
\\c shop
SET ROLE shop; CREATE TABLE orders (id text PRIMARY KEY);
"""


@dataclass(frozen=True)
class Order:
    id: str
    region: Region
    asked: float
    taken: float


class Production:
    """With `is_stretched`, all members form one cluster, whose etcd has a member in each of the three regions."""

    def __init__(self, binaries: Path, directory: Path, diary: Diary, version: str, is_stretched: bool = False) -> None:
        self.diary, self.version, self.is_stretched = diary, version, is_stretched
        self.sites: list[Region] = [Region(*site) for site in SITES]
        self.east, self.west, self.witness, self.outside = self.sites
        self.serving: list[Region] = [self.east, self.west]
        for site, names in zip(self.sites, [["app", "a", "b"], ["app", "a", "b"], ["1", "2"], ["desk"]], strict=True):
            for number, name in enumerate(names, 5):
                NamespaceHost(site, f"{site.label}-{name}", number, directory, diary).timeout = 2 * PATIENCE
        self.desk: NamespaceHost = self.outside.first
        self.hosts: list[NamespaceHost] = [host for site in self.sites for host in site.hosts]
        self.servers: list[NamespaceHost] = self.members(self.east) + self.members(self.west)
        install_programs(binaries, directory)
        ENVIRONMENT.mkdir()
        run("mount", "--bind", BUILD / "patroni", ENVIRONMENT)

    @staticmethod
    def members(region: Region) -> list[NamespaceHost]:
        return region.hosts[1:]

    def other(self, region: Region) -> Region:
        return self.west if region is self.east else self.east

    # Set-up

    def start(self) -> None:
        build_router(self.sites)
        for host in self.hosts:
            host.install(self.desk.address)
        for region in self.sites[:3] if self.is_stretched else self.serving:
            self.start_store(region)
        for host in self.servers:
            self.configure(host)
        first, *others = self.servers
        first.do("systemctl start patroni pgbouncer")
        self.wait("the first primary", lambda: self.ask(first, "primary"))
        self.sql(first, SCHEMA)
        side_by_side(lambda host: host.do("systemctl start patroni pgbouncer"), others)
        self.wait("all members to run", lambda: all(self.ask(host, "health") for host in others))
        for region in self.serving:
            self.start_application(region)
        self.wait("orders", lambda: self.orders())

    def stores(self, region: Region) -> list[NamespaceHost]:
        return [site.first for site in self.sites[:3]] if self.is_stretched else [region.first]

    def start_store(self, region: Region) -> None:
        host: NamespaceHost = region.first
        peers: str = ",".join(f"{one.label}=http://{one.address}:2380" for one in self.stores(region))
        urls: str = " ".join(f"--{option} http://{host.address}:{port}" for option, port in {
            "listen-client-urls": 2379, "advertise-client-urls": 2379, "listen-peer-urls": 2380, "initial-advertise-peer-urls": 2380}.items())
        host.serve("etcd", f"/usr/bin/etcd --name {host.label} --data-dir /var/lib/etcd --initial-cluster {peers} {urls}")

    def configure(self, host: NamespaceHost) -> None:
        """Patroni 3.0 reaches its server by TCP, as by default, and has Debian's layout. 4.1 uses the Unix socket."""
        uses_socket: bool = self.version != "3.0"
        rules: list[str] = [f"{place} scram-sha-256" for database in ("all", "replication")
                            for place in (f"local {database} postgres,replicator", f"host {database} all all")]
        dynamic: dict[str, Any] = {"failsafe_mode": True, "postgresql": {
            "use_pg_rewind": True, "pg_hba": rules, "parameters": {"shared_buffers": "16MB", "fsync": "off"}}}
        if host.site is self.west and not self.is_stretched:
            dynamic["standby_cluster"] = {"host": self.members(self.east)[0].address, "port": 5432}
        host.write("/etc/patroni.yml", json.dumps({
            "scope": "shop", "name": host.label, "etcd3": {"hosts": [f"{one.address}:2379" for one in self.stores(host.site)]},
            "restapi": {"listen": "0.0.0.0:8008", "connect_address": f"{host.address}:8008",
                        "authentication": {"username": "patroni", "password": "rest"}},
            "bootstrap": {"dcs": dynamic, "initdb": ["data-checksums", "no-sync"]}, "watchdog": {"mode": "off"},
            "postgresql": {
                "listen": "0.0.0.0:5432", "connect_address": f"{host.address}:5432", "bin_dir": PROGRAMS, "data_dir": DATA,
                "config_dir": DATA if uses_socket else SETTINGS,
                "pgpass": "/var/lib/postgresql/pgpass", "use_unix_socket": uses_socket, "use_unix_socket_repl": uses_socket,
                "basebackup": {"checkpoint": "fast"}, "parameters": {"unix_socket_directories": "/run/postgresql"},
                "authentication": {"superuser": {"username": "postgres", "password": "super"},
                                   "replication": {"username": "replicator", "password": "copy"}}}}))
        host.write("/etc/pgbouncer.ini", PGBOUNCER)
        for unit, command in ("patroni", f"{VERSIONS[self.version]} /etc/patroni.yml"), ("pgbouncer", "/usr/sbin/pgbouncer /etc/pgbouncer.ini"):
            host.write(f"/etc/systemd/system/{unit}.service", f"User=postgres\nExecStart={command}\n")
        for name in "postgresql.conf", "pg_hba.conf", "pg_ident.conf":
            host.write(f"{SETTINGS}/{name}", "local all postgres peer\n" if name == "pg_hba.conf" else "")
        host.do(f"install -d -o postgres /var/lib/postgresql && chown -R postgres {SETTINGS} && systemctl enable patroni pgbouncer")

    def start_application(self, region: Region) -> None:
        host: NamespaceHost = region.first
        servers: list[NamespaceHost] = self.servers if self.is_stretched else self.members(region)
        host.write("/etc/haproxy.cfg", HAPROXY + "".join(f"    server {one.label} {one.address}:6432\n" for one in servers))
        host.write("/srv/shop.py", Path(__file__).with_name("shop.py").read_text())
        host.serve("haproxy", "/usr/sbin/haproxy -db -n 200 -f /etc/haproxy.cfg")
        host.serve("shop", "/usr/bin/python3 /srv/shop.py")

    # Patroni

    @staticmethod
    def ask(host: NamespaceHost, path: str, body: Any = None, method: str = "POST") -> str | None:
        """Patroni's answer; None unless it is a success."""
        request = urllib.request.Request(f"http://{host.address}:8008/{path}", headers={"Authorization": "Basic cGF0cm9uaTpyZXN0"})
        if body is not None:
            request.data, request.method = json.dumps(body).encode(), method
        try:
            return str(DIRECT.open(request, timeout=2 if body is None else 60).read().decode())
        except OSError:
            return None

    def leader(self, region: Region) -> NamespaceHost:
        leader: NamespaceHost = self.wait(f"a leader in {region.name}", lambda: next(
            (host for host in self.members(region) if self.ask(host, "primary") or self.ask(host, "standby-leader")), None))
        return leader

    def replica(self, region: Region) -> NamespaceHost:
        leader: NamespaceHost = self.leader(region)
        return next(host for host in self.members(region) if host is not leader)

    def timeline(self, region: Region) -> int:
        return int(json.loads(self.wait("a timeline", lambda: self.ask(self.leader(region), "patroni")))["timeline"])

    def switch_over(self, region: Region) -> None:
        old, new = self.leader(region), self.replica(region)
        self.wait(f"{new.label} to lead", lambda: self.ask(new, "primary") or self.ask(
            old, "switchover", {"leader": old.label, "candidate": new.label}))
        self.wait(f"{old.label} to follow", lambda: self.ask(new, "primary") and self.ask(old, "replica"))

    @staticmethod
    def sql(host: NamespaceHost, text: str, database: str = "postgres") -> str:
        command: str = f"PGPASSWORD=super {PROGRAMS}/psql -XqAt -v ON_ERROR_STOP=1 -h /run/postgresql -U postgres {database}"
        return host.type(command, text, is_noted=False).must_be(0).text.strip()

    # Customers

    def orders(self, since: float = 0, *regions: Region) -> list[Order]:
        """The acknowledged ones that were asked for after that time, in the order of the answers."""
        found: list[Order] = []
        for region in regions or self.serving:
            log: Path = region.first.stored("/var/log/orders")
            rows: list[list[str]] = [line.split() for line in (log.read_text() if log.exists() else "").split("\n")[:-1]]
            found += [Order(name, region, float(asked), float(taken)) for name, asked, taken in rows if float(asked) > since]
        return sorted(found, key=lambda order: order.taken)

    def served(self, region: Region) -> Order:
        """Waits for the region's next order."""
        since: float = time.monotonic()
        first: Order = self.wait(f"orders in {region.name}", lambda: self.orders(since, region))[0]
        return first

    def longest_pause(self, since: float) -> float:
        times: list[float] = [since, *(order.taken for order in self.orders(since))]
        return max(later - earlier for earlier, later in itertools.pairwise(times))

    def missing(self, region: Region, since: float) -> list[Order]:
        """The acknowledged orders that the region's leader lacks."""
        acknowledged: list[Order] = self.orders(since)
        stored: set[str] = set(self.sql(self.leader(region), "SELECT id FROM orders", "shop").split())
        return [order for order in acknowledged if order.id not in stored]

    @staticmethod
    def wait(what: str, question: Any) -> Any:
        return wait_for(what, question, PATIENCE, pause=0.25)
