"""Gitea on the namespace cluster, with backups as in "Two regions" of deploy/guide/restore/point-in-time.md."""

import re
from pathlib import Path

import yaml  # type: ignore[import-untyped]

from testbed.clusters.base import side_by_side
from testbed.clusters.namespace import NamespaceCluster
from testbed.hosts.namespace import NamespaceHost
from testbed.paths import DEPLOY, ROOT
from testbed.services import restic
from testbed.suites.applications.products import PASSWORD, Database, Gitea
from testbed.suites.ten_days.clock import Clock
from testbed.suites.ten_days.storage import SHARED, Storage
from testbed.suites.variants.preflight import Preflight
from testbed.support.answer import DONE
from testbed.support.programs import run

GUIDE: Path = DEPLOY / "guide/restore/point-in-time.md"
PLAN: Path = Path(__file__).with_name("plan.yaml")
PUSH: str = "/usr/local/bin/holdfast-pgbackrest-push"
FILES: str = "/home/gitea"
#: pgBackRest's locks are in /tmp, which comes last because it hides the other disks.
DISKS: tuple[str, ...] = ("/home", "/usr/local/bin", "/var/spool", "/var/cache", "/var/tmp", "/tmp")


def from_guide(language: str) -> str:
    return re.findall(rf"```{language}\n(.*?)```", GUIDE.read_text(), re.DOTALL)[0]


class Installation:
    def __init__(self, cluster: NamespaceCluster) -> None:
        self.cluster, self.servers = cluster, cluster.servers
        run("mount", "-t", "tmpfs", "-o", "mode=755", "tmpfs", SHARED)
        self.clock = Clock(SHARED)
        self.gitea = Gitea(Database("main", self.servers.port, "127.0.0.1"))
        self.storages: list[Storage] = [Storage(host, number, self.clock) for number, host in enumerate(self.servers.hosts, 1)]

    def start_application(self) -> None:
        cluster, home = self.cluster, self.servers.home
        for host in self.servers.hosts:
            host.disks |= {place: host.directory / place.replace("/", "_") for place in DISKS}
        cluster.install_hosts()
        for host in *cluster.agents, cluster.desk:
            self.clock.install(host)
        self.servers.creation = ["--wal-segsize=1"]
        cluster.create_servers()
        side_by_side(self.install_programs, self.servers.hosts)
        self.servers.on(home).start()
        self.servers.create_roles()
        self.servers.sql(home, f"CREATE ROLE gitea LOGIN PASSWORD '{PASSWORD}'; CREATE DATABASE gitea OWNER gitea")
        self.gitea.create(home)
        home.do("/srv/take-over")
        self.gitea.log_in(home.address)
        self.servers.away.write("/etc/gitea/app.ini", home.read("/etc/gitea/app.ini"))
        self.servers.start_standby()

    def install_programs(self, host: NamespaceHost) -> None:
        host.do("chmod 1777 /tmp /var/tmp && install -d -o postgres -g postgres /var/spool/pgbackrest /var/log/pgbackrest")
        self.gitea.install(host)
        host.do(f"find {FILES} -mindepth 1 -delete")
        host.append("/etc/systemd/system/gitea.service", f"Environment=USER=gitea HOME={FILES}\n")
        host.write("/srv/take-over", "#!/bin/sh -e\nsystemctl restart gitea\n"
                   f"until curl -fs -m 5 -o /dev/null localhost:{self.gitea.port}{self.gitea.page}; do sleep 0.5; done\n", 0o755)
        host.write("/etc/pgbackrest/pgbackrest.conf", from_guide("ini") + "compress-type=lz4\n")
        host.write(PUSH, (ROOT / "Sources/Operator/CHostScripts/Files/pgbackrest-push.sh").read_text(), 0o755)
        for storage in self.storages:
            storage.set_reachable(True, host)
            repo: str = f"repo{storage.number}"
            host.write(f"/etc/pgbackrest/conf.d/{repo}.conf",
                       f"[global]\n{repo}-path={storage.mount}/pgbackrest\n{repo}-bundle=y\n{repo}-retention-history=30\n")
        self.servers.set(host, archive_mode="on", archive_timeout="5s",
                         archive_command=f"{PUSH} main %p /etc/pgbackrest/pgbackrest.conf /etc/pgbackrest/conf.d/*.conf",
                         wal_retrieve_retry_interval="1s")

    def start_holdfast(self) -> None:
        cluster: NamespaceCluster = self.cluster
        cluster.draft_files()
        cluster.plan = yaml.safe_load(PLAN.read_text()) | {key: cluster.plan[key] for key in ("regions", "communications")}
        for own, other in self.storages, self.storages[::-1]:
            self.configure_agent(own, other)
            cluster.plan["regions"][own.region]["endpoints"]["host"] = f"{own.host.address}:9"
        for host in cluster.agents:
            cluster.save_agent_files(host)
        cluster.controller.do("systemctl start holdfast-controller")
        cluster.wait("the controller to answer", lambda: cluster.holdfast("status").code == DONE)
        side_by_side(lambda host: host.do("systemctl enable holdfast-boot-fence holdfast-agent && systemctl start holdfast-agent"),
                     cluster.agents)
        cluster.wait("all agents", Preflight(cluster, []).all_are_there)
        cluster.apply_plan().must_be(DONE)

    def configure_agent(self, own: Storage, other: Storage) -> None:
        password: str = "/etc/holdfast/restic.password"
        own.host.write(password, restic.PASSWORD, 0o600)
        first, copy = ({"repository": f"{one.mount}/restic", "password_file": password} for one in (own, other))
        main = yaml.safe_load(from_guide("yaml"))["backups"]["main"]
        main["pgbackrest"] |= {"repo": own.number, "copies": [other.number]}
        main["restore"]["database"] = "gitea"
        main["take"]["allow_local"] = True
        files = {"files": {"path": FILES, "restic": first}, "take": main["take"] | {"copies": [copy]}}
        hosts: dict[str, str] = {one.region: one.host.address for one in self.storages}
        self.cluster.agent_files[own.host] |= {
            "backups": {"main": main, "files": files},
            "directories": {"files": {"application": "shop", "path": FILES, "hosts": hosts, "exclude": ["/data/queues"]}},
            "hooks": {"start": {"command": ["/srv/take-over"], "timeout": "2m"},
                      "stop": {"command": ["systemctl", "stop", "gitea"], "timeout": "2m"}},
        }
