"""The company of the guide before it has Holdfast: six hosts with systemd and ssh, a desk, a name server, and a shop that takes orders.

This process is their router, in a network of its own.
"""

import json
import os
import shutil
import subprocess
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import ClassVar

from testbed.hosts.systemd import ENVIRONMENT, Host, wait_for
from testbed.paths import TESTBED
from testbed.support.answer import Answer
from testbed.support.programs import Program, children, run

EAST, WEST, WITNESS = ([f"10.{region}.0.5", f"10.{region}.0.6"] for region in (1, 2, 3))
DESK, ROUTER = "10.9.0.5", "10.9.0.1"
SOFTWARE = ["bind9", "bind9-dnsutils", "iproute2", "nftables", "openssh-server", "postgresql-15", "python3-psycopg2"]
ZONE = f"""$TTL 5
@ IN SOA ns1 hostmaster 1 3600 600 86400 5
@ IN NS ns1
ns1 IN A {DESK}
"""
SHOP = {"port": 5432, "asks_database": False, "certificate": None, "page": "HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n"}
#: Debian's programs in the places, and under the unit, of the PostgreSQL project's RPM packages. These make no data directory.
AS_RPM = """
pg_dropcluster --stop 15 main
mkdir -p /usr/pgsql-15/bin && ln -s /usr/lib/postgresql/15/bin/* /usr/pgsql-15/bin
install -d -o postgres -g postgres -m 700 /var/lib/pgsql /var/lib/pgsql/15 /var/lib/pgsql/15/data
install /dev/stdin /usr/pgsql-15/bin/postgresql-15-setup <<'END'
#!/bin/sh
cd / && exec runuser -u postgres -- /usr/pgsql-15/bin/initdb --auth-local=peer --auth-host=scram-sha-256 /var/lib/pgsql/15/data
END
cat >/etc/systemd/system/postgresql-15.service <<'END'
[Service]
Type=notify
User=postgres
Environment=PGDATA=/var/lib/pgsql/15/data/
ExecStart=/usr/pgsql-15/bin/postgres -D ${PGDATA}
KillMode=mixed
KillSignal=SIGINT
[Install]
WantedBy=multi-user.target
END
systemctl daemon-reload
"""
#: With a rule and a setting that the standby needs too.
DATABASE = """
sed -i '1i host shop shop 127.0.0.1/32 trust' {settings}/pg_hba.conf
echo 'max_connections = 150' >>{settings}/postgresql.conf
systemctl enable --now {units}
cd / && runuser -u postgres -- psql -c 'CREATE ROLE shop LOGIN' -c 'CREATE DATABASE shop OWNER shop'
runuser -u postgres -- psql shop -c 'SET ROLE shop' -c 'CREATE TABLE orders (id text PRIMARY KEY, note text)'
"""


def make_image(work: Path, base: Path, packages: Path) -> None:
    """All hosts begin as copies of it. etcd is only downloaded: the bundles have to install it."""
    image = Host(work)
    layer(base, work / "image", image.root)
    for kind, place in ("proc", "proc"), ("devtmpfs", "dev"):
        run("mount", "-t", kind, kind, image.root / place)
    shutil.copy("/etc/resolv.conf", image.root / "etc")
    shutil.copytree(packages, image.root / "opt/packages")
    shutil.copy(TESTBED / "services/database_shop.py", image.root / "opt/shop.py")
    image.apt("update")
    image.apt("install", "--no-install-recommends", *SOFTWARE, *(f"/opt/packages/{file.name}" for file in packages.glob("*.deb")))
    image.apt("install", "--download-only", "etcd-server", "etcd-client")
    image.run("systemctl", "disable", "named", "postgresql")
    prepare_copies(image)
    image.write("etc/apt/apt.conf.d/offline", 'Acquire::Retries "0";\nAcquire::http::Timeout "1";\n')
    image.write("etc/shop.json", json.dumps(SHOP))
    image.write("etc/systemd/system/shop.service", "[Service]\nExecStart=python3 /opt/shop.py\n[Install]\nWantedBy=multi-user.target\n")
    run("umount", "--recursive", image.root)


def prepare_copies(image: Host) -> None:
    """Each copy is a machine of its own that asks the desk for names, and that root reaches from the others by ssh."""
    image.run("sh", "-ec", """: >/etc/machine-id
        ssh-keygen -q -N '' -t ed25519 -f /root/.ssh/id_ed25519; cp /root/.ssh/id_ed25519.pub /root/.ssh/authorized_keys
        echo "* $(cat /etc/ssh/ssh_host_ed25519_key.pub)" >/root/.ssh/known_hosts""")
    image.write("etc/resolv.conf", f"nameserver {DESK}\n")


def layer(lower: str | Path, own: Path, place: Path) -> None:
    for folder in own / "upper", own / "work", place:
        folder.mkdir(parents=True, exist_ok=True)
    run("mount", "-t", "overlay", "-o", f"lowerdir={lower},upperdir={own}/upper,workdir={own}/work", "overlay", place)


def control_groups(name: str) -> list[Path]:
    """Each systemd needs a branch of its own, in every hierarchy that it manages."""
    own = dict(line.split(":", 2)[1:] for line in Path("/proc/self/cgroup").read_text().splitlines())
    root = Path("/sys/fs/cgroup")
    trees = {"": root} if (root / "cgroup.procs").exists() else {"": root / "unified", "name=systemd": root / "systemd"}
    return [tree / own[kind].lstrip("/") / name for kind, tree in trees.items() if tree.exists()]


class Machine(Host):
    def __init__(self, company: Path, lower: str, address: str) -> None:
        super().__init__(company / address)
        self.lower, self.address, self.first = lower, address, 0
        self.groups = control_groups(f"holdfast-{os.urandom(4).hex()}")
        layer(lower, self.work, self.root)

    def power_on(self) -> None:
        for group in self.groups:
            group.mkdir(exist_ok=True)
        joining = "".join(f"echo 0 >{group}/cgroup.procs; " for group in self.groups)
        self.machine = Program(
            ["sh", "-c", f'{joining}exec "$@"', "sh", "systemd-nspawn", "--quiet", "--directory", self.root, "--register=no",
             "--keep-unit", f"--machine=host-{self.address.replace('.', '-')}", "--private-network", "--console=pipe",
             "--resolv-conf=off", "--boot"], self.work / "machine.log", self.work)

    def plug_in(self) -> None:
        def first() -> list[int]:
            return [one for one in children(self.machine.process.pid) if Path(f"/proc/{one}/comm").read_text() == "systemd\n"]

        self.first = wait_for("a first process", first)[0]
        self.entering = ["nsenter", f"--target={self.first}", "--all", "--root", "--wd"]
        region = self.address.split(".")[1]
        run("ip", "link", "add", self.address, "master", f"region{region}", "up", "type", "veth", "peer", "name", "eth0",
            "address", f"02:00:00:00:0{region}:0{self.address[-1]}", "netns", self.first)
        self.run("sh", "-ec", f"ip address add {self.address}/24 dev eth0; ip link set eth0 up; ip route add default via 10.{region}.0.1")
        wait_for("ssh", lambda: self.state("ssh") == "active")

    def power_off(self) -> None:
        run("ip", "link", "delete", self.address)
        os.kill(self.first, 9)
        self.machine.process.wait()
        self.remove_groups()

    def remove_groups(self) -> None:
        for group in self.groups:
            subprocess.run(["find", group, "-depth", "-type", "d", "-delete"], capture_output=True, check=False)

    def lose_disk(self) -> None:
        run("umount", self.root)
        shutil.rmtree(self.work)
        layer(self.lower, self.work, self.root)

    def type(self, command: str) -> Answer:
        done = subprocess.run([*self.entering, *ENVIRONMENT, "sh", "-c", f"cd /root && {command}"], stdin=subprocess.DEVNULL,
                              capture_output=True, text=True, check=False, timeout=900)
        with (self.work.parent / "typed.log").open("a") as log:
            log.write(f"{time.strftime('%X')} {self.address}$ {command}\n{done.stdout}{done.stderr}")
        return Answer(command, done.returncode, done.stdout, done.stderr)

    def orders(self) -> list[tuple[str, float, bool]]:
        """Each try of its shop: the order, when it was answered, and whether it was taken."""
        lines = self.read("srv/orders.log").split("\n")[:-1]
        return [(name, float(answered), outcome == "taken") for name, _, answered, outcome in map(str.split, lines)]


class Pager(BaseHTTPRequestHandler):
    #: Those of pages, and those of all other messages.
    titles: ClassVar[list[str]] = []
    notes: ClassVar[list[str]] = []

    def do_POST(self) -> None:
        message = json.loads(self.rfile.read(int(self.headers["content-length"])))
        (self.titles if message["severity"] == "page" else self.notes).append(message["title"])
        self.send_response(204)
        self.end_headers()

    def log_message(self, *_: object) -> None:
        pass


def build_network() -> None:
    Path("/proc/sys/net/ipv4/ip_forward").write_text("1\n")
    run("ip", "link", "set", "lo", "up")
    for region in 1, 2, 3, 9:
        run("ip", "link", "add", f"region{region}", "up", "type", "bridge")
        run("ip", "address", "add", f"10.{region}.0.1/24", "dev", f"region{region}")
    threading.Thread(target=ThreadingHTTPServer((ROUTER, 9000), Pager).serve_forever, daemon=True).start()


class Company:
    def __init__(self, work: Path, base: Path, name: str) -> None:
        lower = f"{work}/image/upper:{base}"
        self.hosts = {address: Machine(work / name, lower, address) for address in [*EAST, *WEST, *WITNESS, DESK]}
        self.desk, self.east, self.west = self.hosts[DESK], self.hosts[EAST[0]], self.hosts[WEST[0]]

    def power_on(self, names: list[str]) -> None:
        """The desk is the name server too. These names lead to the active region."""
        for host in self.hosts.values():
            host.power_on()
        with ThreadPoolExecutor(len(self.hosts)) as pool:
            list(pool.map(Machine.plug_in, self.hosts.values()))
        self.desk.write("var/lib/bind/example.com", ZONE + "".join(f"{name} IN A {EAST[0]}\n" for name in names))
        self.desk.write("etc/bind/named.conf", """include "/etc/bind/holdfast.key";
            options { directory "/var/cache/bind"; recursion no; dnssec-validation no; };
            zone "example.com" { type primary; file "/var/lib/bind/example.com"; allow-update { key holdfast; }; };""")
        self.desk.run("sh", "-ec", "tsig-keygen holdfast | tee /etc/bind/holdfast.key >/root/dns.key; systemctl start named")

    def open(self, is_rpm: bool) -> None:
        self.power_on(["shop"])
        if is_rpm:
            for host in self.east, self.west:
                host.run("sh", "-ec", AS_RPM)
            self.east.run("/usr/pgsql-15/bin/postgresql-15-setup", "initdb")
            self.east.run("sh", "-ec", DATABASE.format(settings="/var/lib/pgsql/15/data", units="postgresql-15"))
        else:
            self.east.run("sh", "-ec", DATABASE.format(settings="/etc/postgresql/15/main", units="postgresql postgresql@15-main"))
            self.west.run("systemctl", "enable", "--now", "postgresql", "postgresql@15-main")
        for host in self.east, self.west:
            host.run("systemctl", "enable", "--now", "shop")
        wait_for("orders", lambda: (self.east.root / "srv/orders.log").exists() and any(one[2] for one in self.east.orders()))

    def close(self) -> None:
        for host in self.hosts.values():
            if host.first and host.machine.is_running:
                host.power_off()
            host.remove_groups()
