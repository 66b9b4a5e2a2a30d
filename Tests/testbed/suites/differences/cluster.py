"""The test cluster: the unedited plan of `holdfast init --postgres`, the application, and servers whose configuration can be replaced."""

import json
import shlex
from collections.abc import Sequence
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import yaml  # type: ignore[import-untyped]

from testbed.clusters.namespace import NamespaceCluster
from testbed.hosts.host import Diary
from testbed.hosts.namespace import NamespaceHost
from testbed.services.bind import NAME
from testbed.suites.differences import application
from testbed.suites.differences.configuration import COMMON_SETTINGS, INCLUDES, Difference, Loading, assignment, configuration
from testbed.suites.differences.settings import LOCALE
from testbed.suites.variants.preflight import Preflight
from testbed.support.answer import DONE, Answer, expect
from testbed.support.claims import wait_for
from testbed.support.programs import Failure

#: The workload's results, by `ROLE: STATEMENT`.
Fingerprint = dict[str, str]

APPLICATION: str = "/usr/bin/python3 /srv/application.py"
ROLES: str = """
CREATE ROLE staff;
CREATE ROLE web LOGIN PASSWORD 'secret' IN ROLE staff;
CREATE ROLE worker LOGIN PASSWORD 'secret' IN ROLE staff;
CREATE ROLE cron LOGIN IN ROLE staff;
CREATE TABLE heartbeats ();
"""
#: In seconds, for one shell command: a switchover includes the rejoin.
COMMAND_TIMEOUT: int = 300


def changes(before: Fingerprint, after: Fingerprint) -> list[str]:
    """A client that could not log in or hangs has no later results, so only what it reports is compared."""
    return [f"{name}: {before[name]} -> {result}" for name, result in after.items() if result != before[name]]


def is_locked_out(fingerprint: Fingerprint) -> bool:
    return any(name.endswith(application.LOGIN) and result.startswith(application.ERROR) for name, result in fingerprint.items())


def takes_writes(fingerprint: Fingerprint) -> bool:
    return not any(name.endswith((application.LOGIN, application.WRITE)) and result.startswith(application.ERROR)
                   for name, result in fingerprint.items())


class DifferencesCluster(NamespaceCluster):
    def __init__(self, binaries: Path, directory: Path, diary: Diary) -> None:
        super().__init__(binaries, directory, diary)
        #: What each server has now.
        self.loaded: dict[NamespaceHost, Sequence[Difference]] = {host: [] for host in self.servers.hosts}
        #: The rules of Debian, Holdfast and the testbed's shop.
        self.other_rules: dict[NamespaceHost, str] = {}

    @property
    def standby(self) -> NamespaceHost:
        return self.servers.other(self.active)

    # Set-up

    def create_primary(self) -> None:
        self.install_hosts()
        self.desk.timeout = COMMAND_TIMEOUT
        self.desk.do(f"localedef --no-archive -i de_DE -f UTF-8 {LOCALE}")
        self.create_servers()
        self.servers.use_certificate(pair := self.make_certificate())
        self.servers.set(**COMMON_SETTINGS)
        for host in self.servers.hosts:
            host.write("/etc/ssl/other.pem", pair, 0o600)
            host.do("chown postgres /etc/ssl/other.pem")
            host.append(f"{self.servers.etc}/postgresql.conf", INCLUDES)
            self.other_rules[host] = host.read(f"{self.servers.etc}/pg_hba.conf")
            self.write_files(host, [], [])
        for host in self.desk, *self.servers.hosts:
            host.write("/srv/application.py", Path(application.__file__).read_text())
        self.start_primary()
        self.servers.sql(self.active, ROLES)
        self.servers.sql(self.active, application.SCHEMA, "shop")

    def guard(self) -> None:
        """The bundles of `init --postgres` need systemd, so only its plan is used."""
        self.draft_files()
        places: list[str] = [f"--{role} {site.name}={','.join(host.known for host in site.hosts)}"
                             for role, site in zip(("active", "standby", "witness"), self.regions, strict=True)]
        self.desk.do(f"holdfast init acme --dir postgres --application shop --operator ada --controllers 1 {' '.join(places)} "
                     f"--postgres {self.servers.version}/{self.servers.name} --alerts {self.pager_url}/ "
                     f"--dns {NAME} --dns-server {self.names.host.known} --dns-key dns.key")
        text: str = self.desk.read("/srv/postgres/shop.yaml")
        self.plan, self.notation = yaml.safe_load(text), lambda _: text
        for host in self.servers.hosts:
            del self.agent_files[host]["fences"]["shop"]["fence_timeout"]
        self.start()
        Preflight(self, []).begin()
        for host in self.desk, *self.servers.hosts:
            host.write("/srv/application.sh", f"exec {APPLICATION} serve {self.clients(host)}\n")
            host.serve("application", "/bin/sh /srv/application.sh")

    # The application

    def clients(self, host: NamespaceHost) -> str:
        """The connection strings of the clients on that host, as shell words."""
        places: list[str] = [f"host={NAME} user=web password=secret sslmode=require"] if host is self.desk else [
            f"host={host.address} user=worker password=secret sslmode=disable", "host=/var/run/postgresql user=cron"]
        return shlex.join(f"{place} dbname=shop" for place in places)

    def fingerprint(self, seconds: int = 20) -> Fingerprint:
        """Runs the workload with every client of the active region, for at most that long."""
        def run_on(host: NamespaceHost) -> str:
            return host.type(f"{APPLICATION} fingerprint {seconds} {self.clients(host)}", is_noted=False).must_be(DONE).text

        with ThreadPoolExecutor() as pool:
            return {f"{role}: {name}": result for text in pool.map(run_on, [self.desk, self.active])
                    for role, results in json.loads(text).items() for name, result in results.items()}

    # Configuration

    def write_files(self, host: NamespaceHost, old: Sequence[Difference], new: Sequence[Difference]) -> None:
        wanted = configuration(new)
        rules: str = "".join(f"{rule}\n" for lines in wanted.rules.values() for rule in lines)
        files: dict[str, str] = wanted.files | {
            "pg_hba.conf": rules.format(own=host.site.network, other=self.servers.other(host).site.network) + self.other_rules[host],
            "differences.conf": "".join(assignment(*one) for one in wanted.settings.items())}
        for path in configuration(old).files.keys() - files.keys():
            host.file(f"{self.servers.etc}/{path}").unlink(missing_ok=True)
        for path, text in files.items():
            # An agent may read it at any moment.
            host.write(f"{self.servers.etc}/new", text, 0o644)
            host.file(f"{self.servers.etc}/new").replace(host.file(f"{self.servers.etc}/{path}"))
        self.forget_system_settings(host, old)
        if wanted.system_settings:
            host.append(f"{self.servers.data}/postgresql.auto.conf", "".join(assignment(*one) for one in wanted.system_settings.items()))

    def forget_system_settings(self, host: NamespaceHost, differences: Sequence[Difference]) -> bool:
        """Returns whether there were any. A rejoin copies those of the primary, and raises limits to the primary's."""
        had = configuration(differences)
        unwanted: set[str] = {assignment(*one) for one in (had.settings | had.system_settings).items()}
        path: str = f"{self.servers.data}/postgresql.auto.conf"
        lines: list[str] = host.read(path).splitlines(keepends=True)
        if found := bool(unwanted.intersection(lines)):
            host.write(path, "".join(line for line in lines if line not in unwanted))
        return found

    def load(self, host: NamespaceHost, differences: Sequence[Difference]) -> None:
        """Gives the server exactly these differences, and removes the marker. The server may then fail to start."""
        old, self.loaded[host] = self.loaded[host], differences
        loadings: set[Loading] = {one.loading for one in differences}
        restarts: bool = Loading.RESTART in loadings or any(one.loading is Loading.RESTART for one in old)
        if restarts:
            self.control(host, "stop")
            self.remove_marker(host)
        self.write_files(host, old, [] if Loading.FILES_ONLY in loadings else differences)
        if restarts:
            self.control(host, "start")
        else:
            self.reload(host)
        if loadings & {Loading.FILES_ONLY, Loading.MEMORY_ONLY}:
            self.write_files(host, differences, differences if Loading.FILES_ONLY in loadings else [])
        self.remove_marker(host)

    def control(self, host: NamespaceHost, verb: str) -> None:
        host.type(f"systemctl {verb} {self.servers.unit}", is_noted=False).must_be(DONE)

    def reload(self, host: NamespaceHost) -> None:
        """The postmaster has read its files by the time it handles the next connection, whether it admits that or not."""
        self.control(host, "reload")
        host.type(f"{self.servers.programs}/pg_isready --timeout 2", is_noted=False)

    # An agent audits its server every few seconds. The marker is an error in the files that changes nothing in the running server.
    # `load` removes it last, so once Holdfast stops reporting it, Holdfast has audited the differences.

    MARKER: str = "audit-marker.conf"

    def add_marker(self, host: NamespaceHost) -> None:
        host.write(f"{self.servers.etc}/conf.d/{self.MARKER}", assignment("block_size", "1024"), 0o644)

    def remove_marker(self, host: NamespaceHost) -> None:
        host.file(f"{self.servers.etc}/conf.d/{self.MARKER}").unlink(missing_ok=True)

    # Observations

    def ask(self, host: NamespaceHost, statements: str) -> Answer:
        """For a server that may be down. The session overrides none of its settings."""
        return host.type(f"PGCONNECT_TIMEOUT=3 PGAPPNAME= {self.servers.on(host).psql()}", statements, is_noted=False)

    def follows(self, seconds: int) -> bool:
        """Whether the standby answers, and replays a new commit within that time."""
        position: str = self.servers.sql(self.active, "INSERT INTO heartbeats DEFAULT VALUES; SELECT pg_current_wal_lsn()")

        def has_replayed() -> bool:
            answer: Answer = self.ask(self.standby, f"SELECT pg_last_wal_replay_lsn() >= '{position}' AND pg_is_in_recovery()")
            return answer.must_be(DONE).text.strip() == "t"

        try:
            return bool(wait_for("the standby to follow", has_replayed, seconds, pause=0.02))
        except Failure:
            return False

    def find_active(self) -> None:
        region: str = self.holdfast("status --output json", is_noted=False).view["applications"][0]["activeRegion"]
        self.active = next(host for host in self.servers.hosts if host.site.name == region)

    # Back to the start

    def reset(self, baseline: Fingerprint) -> None:
        """Both servers get the common configuration again, and keep their roles."""
        differences: list[Difference] = [one for loaded in self.loaded.values() for one in loaded]
        if self.loaded[self.active]:
            self.load(self.active, [])
        if self.loaded[self.standby]:
            self.load(self.standby, [])
        self.wait("the application to take writes", lambda: takes_writes(self.fingerprint()))
        # A standby with raised limits would need them until its next restartpoint.
        if self.forget_system_settings(self.standby, differences) or not self.follows(3):
            self.copy_standby()
        left: list[str] = changes(baseline, self.fingerprint())
        expect(not left, f"the application works as at the start: {left}")

    def copy_standby(self) -> None:
        self.control(self.standby, "stop")
        self.servers.on(self.standby).clone(self.servers.login("rejoin", self.active.known) + self.servers.source)
        self.control(self.standby, "start")
        self.wait("the new standby to follow", lambda: self.follows(3))
