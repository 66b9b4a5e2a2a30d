"""PostgreSQL for every test cluster: a server in each of three layouts, and a replicating pair as deploy/guide/integrations/postgresql.md has it."""

import shlex
from abc import ABC, abstractmethod
from pathlib import Path
from typing import Any, Generic

from testbed.hosts.host import Host
from testbed.hosts.sites import H
from testbed.paths import BUILD
from testbed.support.answer import DONE
from testbed.support.programs import run

VERSION, PORT = 15, 5432
#: The newest programs of this machine.
BIN = max(Path("/usr/lib/postgresql").glob("*/bin"), default=Path("/usr/lib/postgresql/bin"))
#: Where deploy/dev/install puts the versions that Debian does not have.
NEWER = BUILD / "postgresql"
#: A server refuses to run as root.
AS_POSTGRES = ["setpriv", "--reuid=postgres", "--regid=postgres", "--clear-groups", "--pdeathsig", "KILL"]
#: What a standby and pg_rewind need, besides enough WAL.
REPLICATION = {"listen_addresses": "*", "wal_log_hints": "on"}
FOR_REWINDING = """pg_ls_dir(text, boolean, boolean), pg_stat_file(text, boolean), pg_read_binary_file(text),
  pg_read_binary_file(text, bigint, bigint, boolean)"""
ROLES = """
CREATE ROLE holdfast LOGIN PASSWORD {password} IN ROLE pg_monitor;
GRANT EXECUTE ON FUNCTION pg_promote(boolean, integer), pg_hba_file_rules(), pg_show_all_file_settings() TO holdfast;
CREATE ROLE rejoin LOGIN REPLICATION PASSWORD {password} IN ROLE pg_checkpoint, pg_read_all_stats, pg_read_all_settings;
GRANT EXECUTE ON FUNCTION {for_rewinding} TO rejoin;
GRANT ALTER SYSTEM ON PARAMETER synchronous_standby_names TO rejoin;
GRANT EXECUTE ON FUNCTION pg_reload_conf(), pg_hba_file_rules(), pg_show_all_file_settings() TO rejoin;
"""
#: The database of database_shop.py, and its rule for pg_hba.conf.
SHOP = """
CREATE ROLE shop LOGIN;
CREATE DATABASE shop OWNER shop;
\\connect shop
SET ROLE shop;
CREATE TABLE orders (id text PRIMARY KEY, note text, at timestamptz DEFAULT now());
"""
SHOP_RULE = "host shop shop 127.0.0.1/32 trust"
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


class Unavailable(Exception):
    """This machine lacks what a variant needs."""


class Server(ABC):
    """One server. A subclass knows where its files are, and how it is made."""

    socket = "/var/run/postgresql"
    as_postgres = "env --chdir=/ runuser -u postgres --"

    def __init__(self, host: Host, port: int, programs: str, data: str, etc: str | None = None) -> None:
        """`etc` is the configuration directory, if that is not `data`."""
        self.host, self.port, self.programs, self.data, self.etc = host, port, programs, data, etc or data

    @abstractmethod
    def create(self, *options: str) -> None:
        """Initializes a data directory, with extra initdb options."""

    def clone(self, source: str, *options: str) -> None:
        """Clones a standby's data directory from a connection string, with extra pg_basebackup options."""
        # The data directory may be a symlink. Unlike the guide, use a fast checkpoint.
        self.host.do(f'{self.command("pg_basebackup", "-c", "fast", "-R", *options, "-d", source)} -D "$(realpath {shlex.quote(self.data)})"')

    def command(self, program: str, *arguments: object) -> str:
        """The shell command that runs a program of PostgreSQL as the server's user."""
        return f"{self.as_postgres} {shlex.join([f'{self.programs}/{program}', *map(str, arguments)])}"

    def set(self, **settings: object) -> None:
        lines = (f"{name} = {value}\n" if isinstance(value, int) else f"{name} = '{value}'\n" for name, value in settings.items())
        self.host.append(f"{self.etc}/postgresql.conf", "".join(lines))

    def allow(self, *rules: str) -> None:
        """Puts them before the other rules of pg_hba.conf."""
        file = f"{self.etc}/pg_hba.conf"
        self.host.write(file, "".join(f"{rule}\n" for rule in rules) + self.host.read(file))

    def psql(self, database: str = "postgres") -> str:
        return self.command("psql", "-XAtq", "-v", "ON_ERROR_STOP=1", "-h", self.socket, "-p", self.port, "-d", database)

    def sql(self, statements: str, database: str = "postgres") -> str:
        return self.host.type(self.psql(database), statements, is_noted=False).must_be(DONE).text.strip()

    def agent_settings(self, application: str, source_dsn_file: str, stop: list[str], start: list[str]) -> dict[str, Any]:
        """The `server` part of a database in agent.yaml, with which the agent can stop, start and rebuild it."""
        return {"application": application, "data": self.data, "programs": self.programs, "stop": stop, "start": start,
                "source_dsn_file": source_dsn_file}


class StandaloneServer(Server):
    """A server in the caller's directories, run by the caller, with trust authentication and no fsync."""

    as_postgres = shlex.join(AS_POSTGRES)

    def __init__(self, host: Host, data: Path, socket: Path, port: int = PORT) -> None:
        super().__init__(host, port, str(BIN), str(data))
        self.socket = str(socket)

    @property
    def dsn(self) -> str:
        """For clients on its host."""
        return f"host={self.socket} port={self.port} user=postgres dbname=postgres connect_timeout=5"

    def create(self, *options: str) -> None:
        self.host.do(self.command("initdb", "-D", self.data, "-U", "postgres", "-A", "trust", "--no-sync", *options))
        self.allow("host all all all trust", "host replication all all trust")
        # Autovacuum commits too, and tests count commits.
        self.set(**REPLICATION, wal_keep_size="64MB", unix_socket_permissions="0700", fsync="off", shared_buffers="16MB",
                 autovacuum="off", wal_receiver_timeout="5s", wal_retrieve_retry_interval="1s")
        self.set_endpoint()

    def clone(self, source: str, *options: str) -> None:
        super().clone(source, *options)
        self.set_endpoint()

    def set_endpoint(self) -> None:
        self.set(unix_socket_directories=self.socket, port=self.port)

    def psql(self, database: str = "postgres") -> str:
        return shlex.join([f"{self.programs}/psql", "-XAtq", "-v", "ON_ERROR_STOP=1", "-d", f"{self.dsn} dbname={database}"])


class DebianServer(Server):
    def __init__(self, host: Host, name: str = "main", port: int = PORT, version: int = VERSION, data: str | None = None) -> None:
        super().__init__(host, port, f"/usr/lib/postgresql/{version}/bin", data or f"/var/lib/postgresql/{version}/{name}",
                         f"/etc/postgresql/{version}/{name}")
        self.name, self.version, self.unit = name, version, f"postgresql@{version}-{name}"

    def create(self, *options: str) -> None:
        for place in "/etc/postgresql", "/var/lib/postgresql", "/var/log/postgresql":
            self.host.do(f"mkdir -p {place} && chown postgres: {place}")
        self.host.do(f"pg_createcluster {self.version} {self.name} -p {self.port} -d {self.data} -- {shlex.join(options)} >/dev/null")

    def clone(self, source: str, *options: str) -> None:
        """Replaces the existing data; the server must be stopped."""
        self.host.do(f"""set -e; data=$(realpath {self.data}); rm -rf "$(realpath "$data/pg_wal")" "$data"
            install -d -o postgres -g postgres -m 700 "$data" """)
        super().clone(source, *options)

    def start(self) -> None:
        """Starts the server, and enables it at boot."""
        units = f"postgresql {self.unit}" if self.host.has_systemd else self.unit
        self.host.do(f"systemctl enable {units} && systemctl start {units}")


class RPMServer(Server):
    """Debian's binaries with the paths and the unit of the PostgreSQL project's RPM packages."""

    def __init__(self, host: Host) -> None:
        super().__init__(host, PORT, "/usr/pgsql-15/bin", "/var/lib/pgsql/15/data")

    def install(self) -> None:
        """Replaces Debian's server. Like the RPMs, it creates no data directory."""
        self.host.do(f"set -e{AS_RPM}")

    def create(self, *options: str) -> None:
        self.host.do(shlex.join([f"{self.programs}/postgresql-15-setup", "initdb", *options]))

    def start(self) -> None:
        """Starts the server, and enables it at boot."""
        self.host.do("systemctl enable --now postgresql-15")


def quoted(text: str) -> str:
    """In a connection string."""
    return "'" + text.replace("\\", "\\\\").replace("'", "\\'") + "'"


class ServerPair(Generic[H]):
    """A primary and its standby on Debian. The attributes can be changed before the servers are made."""

    def __init__(self, home: H, away: H, name: str = "main", port: int = PORT, password: str = "secret") -> None:
        self.home, self.away, self.hosts = home, away, (home, away)
        self.name, self.version, self.port, self.password = name, VERSION, port, password
        #: Of the data, if not where Debian has them.
        self.directory: str | None = None
        #: More options of initdb and of pg_basebackup.
        self.creation: list[str] = []
        self.copying: list[str] = []
        #: More of the connection string by which one server follows the other.
        self.source = ""

    def on(self, host: H) -> DebianServer:
        return DebianServer(host, self.name, self.port, self.version, self.directory)

    @property
    def unit(self) -> str:
        return self.on(self.home).unit

    @property
    def data(self) -> str:
        return self.on(self.home).data

    @property
    def etc(self) -> str:
        return self.on(self.home).etc

    @property
    def programs(self) -> str:
        return self.on(self.home).programs

    def other(self, host: H) -> H:
        return self.away if host is self.home else self.home

    def peers(self, host: H) -> list[str]:
        """The addresses that pass its fence: the other server, and the second agent of its region."""
        return [self.other(host).address, host.site.hosts[1].address]

    def use_version(self, version: int) -> None:
        """Installs a conda-forge build at Debian's path."""
        if not (NEWER / str(version) / "bin" / "postgres").exists():
            raise Unavailable(f"there is no PostgreSQL {version}: put micromamba into PATH, and run deploy/dev/install variants")
        self.version, place = version, Path(f"/usr/lib/postgresql/{version}")
        place.mkdir(exist_ok=True)
        run("mount", "--bind", NEWER / str(version), place)

    # The steps of the guide

    def configure(self, host: H, wal_keep_size: str) -> None:
        other, checker = (f"{address}/{host.site.network.max_prefixlen}" for address in self.peers(host))
        self.set(host, **REPLICATION, wal_keep_size=wal_keep_size)
        self.allow(host, "local all holdfast scram-sha-256", f"host all rejoin {other} scram-sha-256",
                   f"host replication rejoin {other} scram-sha-256", f"host all holdfast {checker} scram-sha-256")

    def create_roles(self) -> None:
        password = "'" + self.password.replace("'", "''") + "'"
        self.sql(self.home, ROLES.format(password=password, for_rewinding=FOR_REWINDING))

    def start_standby(self) -> None:
        standby = self.on(self.away)
        standby.clone(self.login("rejoin", self.home.known) + self.source, *self.copying)
        standby.start()

    def login(self, role: str, place: str) -> str:
        return f"host={place} port={self.port} dbname=postgres user={role} password={quoted(self.password)}"

    def logins(self, host: H) -> dict[str, str]:
        """The files with connection strings in /etc/holdfast, for a host of a region that serves."""
        if host not in self.hosts:
            return {f"{self.name}.dsn": self.login("holdfast", host.site.first.known)}
        return {f"{self.name}.dsn": self.login("holdfast", Server.socket),
                f"{self.name}-source.dsn": self.login("rejoin", self.other(host).known) + self.source}

    def agent_database(self, host: H, application: str) -> dict[str, Any]:
        """The entry under `databases` in the agent.yaml of such a host."""
        database: dict[str, Any] = {"dsn_file": f"/etc/holdfast/{self.name}.dsn"}
        if host not in self.hosts:
            return database
        server = self.on(host).agent_settings(application, f"/etc/holdfast/{self.name}-source.dsn",
                                              ["systemctl", "stop", self.unit], ["systemctl", "start", self.unit])
        return database | {"address": host.known, "server": server}

    # Operator actions

    def set(self, *hosts: H, **settings: object) -> None:
        """Edits postgresql.conf on the host, or on both by default."""
        for host in hosts or self.hosts:
            self.on(host).set(**settings)

    def use_certificate(self, pair: str) -> None:
        """Both servers present the certificate, and replication requires it."""
        for host in self.hosts:
            host.write("/etc/ssl/server.pem", pair, 0o600)
            host.write("/etc/ssl/servers.crt", pair[pair.index("-----BEGIN CERTIFICATE"):], 0o644)
            host.do("chown postgres /etc/ssl/server.pem")
        self.set(ssl="on", ssl_cert_file="/etc/ssl/server.pem", ssl_key_file="/etc/ssl/server.pem")
        self.source = " sslmode=verify-full sslrootcert=/etc/ssl/servers.crt"

    def allow(self, host: H, *rules: str) -> None:
        self.on(host).allow(*rules)

    def sql(self, host: H, statements: str, database: str = "postgres") -> str:
        return self.on(host).sql(statements, database)

    def begin_session(self, host: H, statements: str) -> None:
        """Runs them in the shop's database, and leaves the session open."""
        host.write("/srv/session.sql", f"{statements}\n\\! sleep 3600\n")
        host.do(f"setsid -f {self.on(host).psql('shop')} -f /srv/session.sql >>/var/log/session.log 2>&1")
