"""A shop in three regions of namespace hosts, set up by the guide. Variants modify its attributes and its hosts."""

import json
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

import yaml  # type: ignore[import-untyped]

from testbed.clients.writes import Customer
from testbed.clusters.base import SHOP, SHOP_COMMAND, TestCluster, install_shop, side_by_side
from testbed.hosts.host import Diary
from testbed.hosts.namespace import PATIENCE, NamespaceHost, install_programs
from testbed.hosts.sites import Site, bracketed
from testbed.paths import DEPLOY
from testbed.services import postgres
from testbed.services.bind import KEY_FILE, NAME, ZONE, record_type
from testbed.support.answer import Answer
from testbed.support.claims import wait_for

#: With addresses for documentation (RFC 5737, 3849).
SITES = [("us-east-1", "east", "192.0.2.0/24", "2001:db8:1::/64"), ("us-west-2", "west", "198.51.100.0/24", "2001:db8:2::/64"),
         ("eu-west-1", "witness", "203.0.113.0/25", "2001:db8:3::/64"), ("outside", "outside", "203.0.113.128/25", "2001:db8:4::/64")]
PLAN_FILE = "acme/shop.yaml"
#: Shorter than by default, so that a run takes a minute.
DETECTION = {"confirm": "3s", "recover": "3s", "lease": {"ttl": "5s"}}
CHECK_TIMES = {"web": {"every": "500ms", "timeout": "1s"}, "db": {"every": "2s"}, "replica-lag": {"every": "2s"}}


def as_yaml(content: Any) -> str:
    # Round-trip through JSON, so that repeated values do not become YAML aliases.
    return str(yaml.safe_dump(json.loads(json.dumps(content)), sort_keys=False, allow_unicode=True, width=1000))


class NamespaceCluster(TestCluster[NamespaceHost]):
    def __init__(self, binaries: Path, directory: Path, diary: Diary) -> None:
        *regions, outside = (Site[NamespaceHost](*site) for site in SITES)
        for site in regions:
            for index in 1, 2:
                NamespaceHost(site, f"{site.label}-{index}", 4 + index, directory, diary)
        desk, name_server = NamespaceHost(outside, "desk", 20, directory, diary), NamespaceHost(outside, "ns1", 53, directory, diary)
        super().__init__(regions, desk, name_server, "::", diary)
        self.controller = self.witness.first
        self.controller_count: int = 1
        #: The host of the database that is to take writes.
        self.active = self.servers.home
        self.customer = Customer(name_server, NAME)
        self.shop: dict[str, Any] = dict(SHOP)
        self.plan: dict[str, Any] = {}
        #: What stands in /etc/holdfast of each host besides its bundle: agent.yaml, and connection strings.
        self.agent_files: dict[NamespaceHost, dict[str, Any]] = {}
        self.logins: dict[NamespaceHost, dict[str, str]] = {}
        #: How operators write a plan, and what their editor makes of a text.
        self.notation: Callable[[Any], str] = as_yaml
        self.editor: Callable[[str], str] = str
        #: How the region is lost: what the router does with packets to it, and when its hosts lose their power, if ever.
        self.cut, self.power_fails = "drop", "later"
        #: When operators have stopped the shop themselves.
        self.maintenance: list[tuple[float, float]] = []
        #: All that Holdfast has said on terminals.
        self.said: list[str] = []
        install_programs(binaries, directory)

    # Setup steps; variant hooks run between them

    def install_hosts(self) -> None:
        for name, value in {"all/forwarding": 1, "default/accept_dad": 0}.items():
            Path("/proc/sys/net/ipv6/conf", name).write_text(f"{value}\n")
        self.build_network()
        for host in self.hosts:
            host.install(self.names.host.address)
            self.names.add(host.label, host.address)
        self.names.add("shop", self.east.first.address)
        self.desk.set_variables(HOLDFAST_CONFIG="/srv/acme/operator/config.yaml")

    def create_servers(self) -> None:
        self.start_name_server("/srv/dns.key")
        side_by_side(self.create_server, self.servers.hosts)

    def create_server(self, host: NamespaceHost) -> None:
        server = self.servers.on(host)
        server.create(*self.servers.creation)
        # Debian switches TLS on where it finds a certificate, which not every machine has.
        server.set(ssl="off", shared_buffers="16MB")
        server.allow(postgres.SHOP_RULE)
        self.servers.configure(host, wal_keep_size="4GB")

    def start_primary(self) -> None:
        primary = self.servers.on(self.servers.home)
        primary.start()
        self.servers.create_roles()
        primary.sql(postgres.SHOP)

    def draft_files(self) -> None:
        """`holdfast init`, the bundles, and what the guide has operators add to them."""
        regions = zip(("active", "standby", "witness"), self.regions, strict=True)
        places = " ".join(f"--{role} {site.name}={','.join(host.known for host in site.hosts)}" for role, site in regions)
        self.desk.do(f"holdfast init acme --application shop --operator ada --controllers {self.controller_count} {places} "
                     f"--writes {self.servers.port} "
                     f"--dns {NAME} --dns-server {self.names.host.known} --dns-key dns.key")
        side_by_side(lambda host: host.do("sh", self.desk.read(f"/srv/acme/hosts/{host.known}")), self.agents)
        for host in self.agents:
            self.agent_files[host] = yaml.safe_load(host.read("/etc/holdfast/agent.yaml"))
            if host.site is not self.witness:
                self.agent_files[host] |= {"databases": {"main": self.servers.agent_database(host, "shop")}}
                self.logins[host] = self.servers.logins(host)
            if host in self.servers.hosts:
                self.agent_files[host]["fences"] = {"shop": {
                    "kind": "nftables", "ports": [self.servers.port], "standbys": self.servers.peers(host), "fence_timeout": "2s"}}
        self.draft_plan()

    def draft_plan(self) -> None:
        plan = self.plan = yaml.safe_load((DEPLOY / "examples" / "shop.yaml").read_text())
        plan["detection"] = dict(DETECTION)
        for name, times in CHECK_TIMES.items():
            plan["checks"][name] |= times
        group = plan["dns"]["public"]
        group["with"] |= {"server": bracketed(self.names.host.known), "zone": ZONE}
        group["record"]["type"] = record_type(self.east.first.address)
        for site in self.east, self.west:
            plan["regions"][site.name]["endpoints"]["web"] = f"http://{bracketed(site.first.known)}"
            group["record"]["values"][site.name] = [site.first.address]
        plan["communications"]["channels"]["on-call"]["with"]["url"] = f"{self.pager_url}/pages"

    def start(self) -> None:
        self.save_plan()
        for host in self.servers.hosts:
            install_shop(host, self.shop | {"port": self.servers.port})
        for host in self.agents:
            self.save_agent_files(host)
        self.controller.do("systemctl enable holdfast-controller && systemctl start holdfast-controller")
        # Agents that start first would retry only seconds later.
        self.wait("the controller to answer", lambda: self.holdfast("status").code == 0)
        side_by_side(self.start_agent, self.agents)

    def start_agent(self, host: NamespaceHost) -> None:
        host.do("systemctl enable holdfast-boot-fence holdfast-agent && systemctl start holdfast-agent")
        if host in self.servers.hosts:
            host.serve("shop", SHOP_COMMAND)

    # Operator actions

    def save_plan(self) -> None:
        self.desk.write(f"/srv/{PLAN_FILE}", self.editor(self.notation(self.plan)))

    def save_agent_files(self, host: NamespaceHost) -> None:
        host.write("/etc/holdfast/agent.yaml", self.editor(as_yaml(self.agent_files[host])))
        for name, login in self.logins.get(host, {}).items():
            host.write(f"/etc/holdfast/{name}", self.editor(f"{login}\n"), 0o600)

    def reload_agents(self) -> None:
        """Uses the current drafts of their files."""
        for host in self.agents:
            self.save_agent_files(host)
            host.do("systemctl reload holdfast-agent")

    def copy_dns_key(self) -> None:
        self.controller.write("/etc/holdfast/dns.key", self.names.host.read(KEY_FILE))

    def renew_certificate(self, host: NamespaceHost, days: int = 365) -> None:
        name = host.known.replace(":", "-")
        issued = self.holdfast(f"pki issue agent {host.site.name} {name} --renew --days {days} --dir acme/pki --output json").view
        host.write("/etc/holdfast/agent.crt", self.desk.do(f"cat {issued['certificate']}"))
        host.write("/etc/holdfast/agent.key", self.desk.type(f"cat {issued['key']}", is_noted=False).text)

    def make_certificate(self, clock: str = "") -> str:
        """A key and a self-signed certificate for both database hosts, valid for 30 days by that clock."""
        names = ",".join(f"{'DNS' if host.name else 'IP'}:{host.known}" for host in self.servers.hosts)
        return self.desk.do(f"{clock} openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout - -subj /CN=shop "
                            f"-addext subjectAltName={names}")

    def name_hosts(self, ending: str = f".{ZONE}") -> None:
        for host in self.hosts:
            host.name = host.label + ending

    def add_hook(self, name: str, script: str) -> None:
        """A hook that the target runs in every move, between the database and DNS steps."""
        for host in self.servers.hosts:
            host.write(f"/srv/{name}", script, 0o755)
            self.agent_files[host].setdefault("hooks", {})[name] = {"command": [f"/srv/{name}"]}
        for scenario in self.plan["scenarios"].values():
            dns = next(step for step in scenario["runbook"] if step["id"] == "dns")
            step = {"id": name, "uses": "hook", "with": {"region": "{{target}}", "hook": name}, "needs": dns["needs"]}
            scenario["runbook"].append(step)
            dns["needs"] = name

    def holdfast(self, words: str, is_noted: bool = True) -> Answer:
        return self.hear(self.desk.type(f"holdfast {words}", is_noted=is_noted))

    def apply_plan(self) -> Answer:
        self.save_plan()
        return self.holdfast(f"plan apply {PLAN_FILE} --reason 'as we have it'")

    def hear(self, answer: Answer) -> Answer:
        self.said.append(answer.text + answer.error)
        return answer

    @contextmanager
    def stopping_the_shop(self) -> Iterator[None]:
        """Writes refused during the block are not attributed to Holdfast."""
        began = time.monotonic()
        yield
        ended = time.monotonic()
        self.wait("writes to be taken again", lambda: self.customer.last[1] > ended)
        self.maintenance.append((began, time.monotonic()))

    @staticmethod
    def wait(what: str, question: Callable[[], Any]) -> Any:
        """Polls until there is a result, and returns it."""
        return wait_for(what, question, PATIENCE, pause=0.05)
