"""Two PostgreSQL servers as the guide sets them up on Debian (deploy/guide/postgresql.md)."""

import shlex
import shutil
from pathlib import Path
from typing import Any

from testbed.hosts.namespace import Host
from testbed.paths import BUILD
from testbed.support.answer import DONE
from testbed.support.programs import run

FOR_REWINDING = """pg_ls_dir(text, boolean, boolean), pg_stat_file(text, boolean), pg_read_binary_file(text),
  pg_read_binary_file(text, bigint, bigint, boolean)"""
ROLES = """
CREATE ROLE holdfast LOGIN PASSWORD {password} IN ROLE pg_monitor;
GRANT EXECUTE ON FUNCTION pg_promote(boolean, integer) TO holdfast;
CREATE ROLE rejoin LOGIN REPLICATION PASSWORD {password} IN ROLE pg_checkpoint;
GRANT EXECUTE ON FUNCTION {for_rewinding} TO rejoin;
CREATE ROLE shop LOGIN;
CREATE DATABASE shop OWNER shop;
\\connect shop
SET ROLE shop;
CREATE TABLE orders (id text PRIMARY KEY, note text, at timestamptz DEFAULT now());
"""
#: Where deploy/install puts the versions that Debian does not have.
NEWER = BUILD / "postgresql"


class Unavailable(Exception):
    """This machine lacks what a habit needs."""


def quoted(text: str) -> str:
    """In a connection string."""
    return "'" + text.replace("\\", "\\\\").replace("'", "\\'") + "'"


class Servers:
    """The attributes are for habits to change before the servers are made."""

    def __init__(self, home: Host, away: Host) -> None:
        self.home, self.away, self.hosts = home, away, (home, away)
        self.version, self.port, self.password = 15, 5432, "secret"
        #: Of the data, if not where Debian has them.
        self.directory: str | None = None
        #: More options of initdb and of pg_basebackup.
        self.creation: list[str] = []
        self.copying: list[str] = []
        #: More of the connection string by which one server follows the other.
        self.source = ""

    @property
    def unit(self) -> str:
        return f"postgresql@{self.version}-main"

    @property
    def data(self) -> str:
        return self.directory or f"/var/lib/postgresql/{self.version}/main"

    @property
    def etc(self) -> str:
        return f"/etc/postgresql/{self.version}/main"

    @property
    def programs(self) -> str:
        return f"/usr/lib/postgresql/{self.version}/bin"

    def other(self, host: Host) -> Host:
        return self.away if host is self.home else self.home

    def use_version(self, version: int) -> None:
        """One from conda-forge, in the place where Debian would have it."""
        if not (NEWER / str(version) / "bin" / "postgres").exists():
            raise Unavailable(f"there is no PostgreSQL {version}: put micromamba into PATH, and run deploy/install habits")
        self.version, place = version, Path(f"/usr/lib/postgresql/{version}")
        place.mkdir(exist_ok=True)
        run("mount", "--bind", NEWER / str(version), place)

    # The steps of the guide

    def create(self, host: Host) -> None:
        for place in "/etc/postgresql", "/var/lib/postgresql", "/var/log/postgresql":
            host.file(place).mkdir(exist_ok=True)
            shutil.chown(host.file(place), "postgres", "postgres")
        host.do(f"pg_createcluster {self.version} main -p {self.port} -d {self.data} -- {shlex.join(self.creation)} >/dev/null")
        # Debian switches TLS on where it finds a certificate, which not every machine has.
        self.set(host, listen_addresses="*", wal_log_hints="on", wal_keep_size="4GB", ssl="off", shared_buffers="16MB")
        other, looker = self.other(host).address, host.site.hosts[1].address
        one = host.site.network.max_prefixlen
        self.allow(host, "local all holdfast scram-sha-256", f"host all rejoin {other}/{one} scram-sha-256",
                   f"host replication rejoin {other}/{one} scram-sha-256", f"host all holdfast {looker}/{one} scram-sha-256",
                   "host shop shop 127.0.0.1/32 trust")

    def start_primary(self) -> None:
        self.home.do(f"systemctl enable {self.unit} && systemctl start {self.unit}")
        password = "'" + self.password.replace("'", "''") + "'"
        self.sql(self.home, ROLES.format(password=password, for_rewinding=FOR_REWINDING))

    def copy(self) -> None:
        """Its checkpoint does not take its time, as that of the guide does."""
        self.away.do(f"""set -e; data=$(realpath {self.data}); rm -rf "$(realpath "$data/pg_wal")" "$data"
            install -d -o postgres -g postgres -m 700 "$data"
            runuser -u postgres -- {self.programs}/pg_basebackup -c fast -R -D "$data" {shlex.join(self.copying)} \
                -d {shlex.quote(self.login("rejoin", self.home.known) + self.source)}
            systemctl enable {self.unit} && systemctl start {self.unit}""")

    def login(self, role: str, place: str) -> str:
        return f"host={place} port={self.port} dbname=postgres user={role} password={quoted(self.password)}"

    def logins(self, host: Host) -> dict[str, str]:
        """The files with connection strings, for a host of a region that serves."""
        if host not in self.hosts:
            return {"main.dsn": self.login("holdfast", host.site.first.known)}
        return {"main.dsn": self.login("holdfast", "/var/run/postgresql"),
                "main-source.dsn": self.login("rejoin", self.other(host).known) + self.source}

    def agent_file(self, host: Host) -> dict[str, Any]:
        """What its agent.yaml has besides what `holdfast init` has written."""
        main: dict[str, Any] = {"dsn_file": "/etc/holdfast/main.dsn"}
        if host not in self.hosts:
            return {"databases": {"main": main}}
        standbys = [self.other(host).address, host.site.hosts[1].address]
        server = {"application": "shop", "data": self.data, "programs": self.programs, "stop": ["systemctl", "stop", self.unit],
                  "start": ["systemctl", "start", self.unit], "source_dsn_file": "/etc/holdfast/main-source.dsn"}
        return {"fences": {"shop": {"kind": "nftables", "ports": [self.port], "standbys": standbys, "fence_timeout": "2s"}},
                "databases": {"main": main | {"address": host.known, "server": server}}}

    # What people do

    def set(self, *hosts: Host, **settings: object) -> None:
        """In postgresql.conf; without a host, of both."""
        for host in hosts or self.hosts:
            host.append(f"{self.etc}/postgresql.conf", "".join(f"{name} = '{value}'\n" for name, value in settings.items()))

    def use_certificate(self, pair: str) -> None:
        """Both show it, and one follows the other only if it does."""
        for host in self.hosts:
            host.write("/etc/ssl/server.pem", pair, 0o600)
            host.write("/etc/ssl/servers.crt", pair[pair.index("-----BEGIN CERTIFICATE"):], 0o644)
            host.do("chown postgres /etc/ssl/server.pem")
        self.set(ssl="on", ssl_cert_file="/etc/ssl/server.pem", ssl_key_file="/etc/ssl/server.pem")
        self.source = " sslmode=verify-full sslrootcert=/etc/ssl/servers.crt"

    def allow(self, host: Host, *rules: str) -> None:
        file = f"{self.etc}/pg_hba.conf"
        host.write(file, "".join(f"{rule}\n" for rule in rules) + host.read(file))

    def client(self, database: str = "postgres") -> str:
        return f"runuser -u postgres -- {self.programs}/psql -XAtq -v ON_ERROR_STOP=1 -h /var/run/postgresql -p {self.port} -d {database}"

    def sql(self, host: Host, statements: str, database: str = "postgres") -> str:
        return host.type(self.client(database), statements, is_noted=False).must_be(DONE).text.strip()

    def begin_session(self, host: Host, statements: str) -> None:
        """Somebody types this, and leaves the terminal open."""
        host.write("/srv/session.sql", f"{statements}\n\\! sleep 3600\n")
        host.do(f"setsid -f {self.client('shop')} -f /srv/session.sql >>/var/log/session.log 2>&1")
