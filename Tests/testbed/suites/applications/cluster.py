"""The six hosts of clusters/systemd.py with a real application, and its set-up as the guide has it."""

import re
import shutil
from collections.abc import Callable
from pathlib import Path

from testbed.clusters.systemd import EAST, INIT_OPTIONS, WEST, SystemdCluster, prepare_copies
from testbed.hosts.host import PROGRAMS, overlay
from testbed.hosts.systemd import Machine, SystemdHost
from testbed.paths import DEPLOY
from testbed.services.postgres import ServerPair
from testbed.suites.applications.products import INSTALLED, PASSWORD, Application, Database, Django, Gitea
from testbed.support import claims
from testbed.support.answer import DONE
from testbed.support.programs import run

DATABASE_CONTAINER, APPLICATION_CONTAINER = "172.18.0.2", "172.18.0.3"
#: Where the application finds its database, in each mode.
MODES = {"tcp": "127.0.0.1", "socket": "/var/run/postgresql", "containers": DATABASE_CONTAINER}
#: All that is added to the plans of `holdfast init`. The times let debug builds share two processors with all the rest.
DETECTION = """
detection: {report_every: 2s, silence_after: 8s, confirm: 9s, recover: 10s, lease: {ttl: 15s}, cool_down: 20s}
"""
ADDED = DETECTION + """drills: {there-and-back: {scenario: switchover, every: 365d, window: "Sat 02:00-05:00", stay: 5s}}
"""
#: The options for the name server and the pager.
SERVICES = INIT_OPTIONS[INIT_OPTIONS.index("--dns-server"):]
#: As Docker Compose wires two containers, with both ports published, and without br_netfilter. Only the network is their own.
CONTAINERS = """#!/bin/sh -e
echo 1 >/proc/sys/net/ipv4/ip_forward
[ ! -e /proc/sys/net/bridge ] || echo 0 >/proc/sys/net/bridge/bridge-nf-call-iptables
ip link add compose up type bridge
ip address add 172.18.0.1/16 dev compose
for one in db:{db} app:{app}; do
    name=${{one%:*}}
    ip netns add $name
    ip link add to-$name master compose up type veth peer name eth0 netns $name
    nsenter --net=/run/netns/$name sh -ec "ip link set lo up; ip address add ${{one#*:}}/16 dev eth0; ip link set eth0 up
        ip route add default via 172.18.0.1"
done
nft -f - <<END
table ip docker {{
    chain published {{ iifname compose return; tcp dport 5432 dnat to {db}; tcp dport {port} dnat to {app}; }}
    chain arriving {{ type nat hook prerouting priority -100; fib daddr type local jump published; }}
    chain own {{ type nat hook output priority -100; ip daddr != 127.0.0.0/8 fib daddr type local jump published; }}
    chain leaving {{ type nat hook postrouting priority 100; ip saddr 172.18.0.0/16 oifname != compose masquerade; }}
}}
END
"""


def wait_for(what: str, is_so: Callable[[], object]) -> None:
    """As long as a plan waits for an application to start."""
    claims.wait_for(what, is_so, seconds=300, pause=1)


def make_image(work: Path, binaries: Path) -> None:
    """What the packages would install, with the libraries of Swift that a debug build needs."""
    image = SystemdHost(work)
    overlay(INSTALLED / "debian", work / "image", image.root)
    for program in PROGRAMS:
        run("strip", "-o", image.root / "usr/bin" / program, binaries / program)
        for library in map(Path, re.findall(r"=> (/\S*/swift/\S+)", run("ldd", binaries / program))):
            (image.root / library.parent.relative_to("/")).mkdir(parents=True, exist_ok=True)
            shutil.copy(library, image.root / library.relative_to("/"))
    image.install_units()
    image.run("sh", "-ec", (DEPLOY / "package.d/holdfast-controller/postinst").read_text(), "postinst", "configure")
    image.run("systemctl", "disable", "postgresql")
    prepare_copies(image)
    run("umount", image.root)


class ApplicationCluster(SystemdCluster):
    def __init__(self, work: Path, name: str, mode: str) -> None:
        super().__init__(work, INSTALLED / "debian", "hosts")
        self.mode, self.serving = mode, [self.home, self.away]
        first = Database("main", 5432, MODES[mode])
        self.applications: list[Application] = [Django(first) if name == "django" else Gitea(first)]
        if name == "both":
            self.applications.append(Django(Database("second", 5433, MODES[mode])))

    # Before Holdfast

    def start_applications(self) -> None:
        self.power_on([application.name for application in self.applications])
        for application in self.applications:
            for host in self.serving:
                application.install(host)
                self.start_database(application, host)
            name = application.name
            self.sql(self.home, application, f"CREATE ROLE {name} LOGIN PASSWORD '{PASSWORD}'", "postgres")
            self.sql(self.home, application, f"CREATE DATABASE {name} OWNER {name} ENCODING UTF8 TEMPLATE template0", "postgres")
            application.create(self.home)
            self.home.run("systemctl", "enable", "--now", name)
            self.log_in(application)
            for path in application.files:
                self.home.run("sh", "-ec", f"tar -c {path} | ssh {WEST[0]} tar -x -C /")

    def log_in(self, application: Application) -> None:
        page = f"http://{EAST[0]}:{application.port}{application.page}"
        wait_for(f"{page} answers", lambda: self.desk.type(f"curl -fs -m 5 {page}").code == DONE)
        application.log_in(EAST[0])

    def start_database(self, application: Application, host: Machine) -> None:
        server = self.pair(application).on(host)
        if server.name != "main":
            server.create()
        if self.mode == "containers":
            self.make_containers(host, application, {"db": server.unit, "app": application.name})
            server.set(listen_addresses="*")
            server.allow(f"host {application.name} {application.name} 172.18.0.0/16 scram-sha-256")
        server.start()

    @staticmethod
    def make_containers(host: Machine, application: Application, units: dict[str, str]) -> None:
        host.write("/etc/containers.sh", CONTAINERS.format(db=DATABASE_CONTAINER, app=APPLICATION_CONTAINER, port=application.port))
        host.write("/etc/systemd/system/containers.service",
                   "[Service]\nType=oneshot\nRemainAfterExit=yes\nExecStart=sh -e /etc/containers.sh\n")
        for container, unit in units.items():
            host.write(f"/etc/systemd/system/{unit}.service.d/container.conf", "[Unit]\nRequires=containers.service\n"
                       f"After=containers.service\n[Service]\nNetworkNamespacePath=/run/netns/{container}\n")
        host.run("systemctl", "daemon-reload")

    def pair(self, application: Application) -> ServerPair[Machine]:
        return ServerPair(self.home, self.away, application.database.cluster, application.database.port, PASSWORD)

    def sql(self, host: Machine, application: Application, statement: str, database: str | None = None) -> list[str]:
        return self.pair(application).sql(host, statement, database or application.name).split()

    # With Holdfast

    def guard(self) -> None:
        first, *others = self.applications
        for host in self.serving:
            host.write("/opt/take-over", self.hook_of_guide(first))
            host.run("chmod", "+x", "/opt/take-over")
        self.init(first, "--take-over /opt/take-over")
        self.follow_check()
        if self.mode == "containers":
            self.name_container()
        for application in others:
            self.add(application)
        for application in self.applications:
            self.away.run("systemctl", "enable", "--now", application.name)

    def name_container(self) -> None:
        """"Choose the ports to fence" of operate/fences.md, for a client on the bridge."""
        for host in self.serving:
            text = host.read("/etc/holdfast/agent.yaml")
            host.write("/etc/holdfast/agent.yaml", text.replace("{ports:", f"{{addresses: [{DATABASE_CONTAINER}], ports:"))
            host.run("systemctl", "restart", "holdfast-agent")

    @staticmethod
    def hook_of_guide(application: Application) -> str:
        """A container's published port does not answer on localhost."""
        hook = re.findall(r"```sh\n(#!/bin/sh\n# /opt/gitea/take-over.*?)```", (DEPLOY / "guide/integrations/applications.md").read_text(), re.DOTALL)[0]
        page = f"$(hostname -I | cut -d ' ' -f 1):{application.port}{application.page}"
        return str(hook).replace("localhost:3000/api/healthz", page).replace("gitea", application.name)

    @staticmethod
    def describe(application: Application) -> str:
        database = application.database
        return (f"--postgres 15/{database.cluster} --writes {database.port} --web {application.port}{application.page} "
                f"--needs-database --start-time 30s --dns {application.name}.example.com")

    def replace_detection(self, plan: str, text: str = DETECTION) -> None:
        self.desk.write(plan, re.sub(r"(?m)^detection:.*\n(?: .*\n)*", "", self.desk.read(plan)) + text)

    def init(self, application: Application, options: str) -> None:
        self.desk.do(f"holdfast init acme --application {application.name} {INIT_OPTIONS} {self.describe(application)} {options}")
        self.replace_detection(f"/root/acme/{application.name}.yaml", ADDED)

    def adding(self, application: Application) -> str:
        return f"holdfast add-application {application.name} --active us-east-1 {self.describe(application)} {SERVICES} --reason trial"

    def add(self, application: Application, options: str = "") -> None:
        self.desk.do(f"{self.adding(application)} {options}")
        self.replace_detection(f"/root/acme/{application.name}.yaml", ADDED)
        self.desk.do(f"holdfast plan apply acme/{application.name}.yaml --reason 'a slow machine'")

    # Faults

    @staticmethod
    def partition() -> None:
        """The active region loses the other two. Clients, which are this process, and DNS still reach it."""
        run("nft", "-f", "-", input="""table inet partition { chain forward { type filter hook forward priority 0;
            iifname region1 oifname { region2, region3 } drop; oifname region1 iifname { region2, region3 } drop; }; }\n""")

    @staticmethod
    def heal() -> None:
        run("nft", "delete", "table", "inet", "partition")

    def keep_logs(self, place: Path) -> None:
        place.mkdir(parents=True)
        shutil.copy(self.diary.path, place)
        for host in self.hosts:
            if host.is_running:
                command = "journalctl --no-pager -o short-iso; cat /var/log/postgresql/* /etc/holdfast/agent.yaml; nft list ruleset"
                (place / f"{host.address}.log").write_text(host.run("sh", "-c", f"{command}; holdfast journal tail -n 500; true"))
