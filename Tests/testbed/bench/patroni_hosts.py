"""Patroni with `failsafe_mode` on the hosts of the suite self-failures: Debian's units, its default timings, and no watchdog device.

Run like that suite's worker.py.
"""

import json
import shutil
from pathlib import Path
from typing import Any

from testbed.hosts.systemd import Machine
from testbed.services.postgres import PORT, SHOP, SHOP_RULE, DebianServer
from testbed.suites.applications.cluster import wait_for
from testbed.suites.self_failures.faults import Service
from testbed.suites.self_failures.system import SOCKET_RULE, System
from testbed.suites.self_failures.worker import serve
from testbed.support.answer import DONE
from testbed.support.programs import run

CLIENT_PORT: int = 2379
PEER_PORT: int = 2380
REST_PORT: int = 8008
MODULES: str = "/usr/lib/python3/dist-packages"
CONFIGURATION: str = "/etc/patroni/config.yml"
#: Without their extensions.
AUTHORITY: str = "/etc/ssl/etcd-ca"
IDENTITY: str = "/etc/ssl/host"
#: In seconds: ttl, loop_wait, and a promotion.
GRACE: int = 45


class Patroni(System):
    """Its own process stands for an agent, and a member of its etcd for a controller."""

    etcdctl: str = (f"etcdctl --cacert {AUTHORITY}.crt --cert {IDENTITY}.crt --key {IDENTITY}.key "
                    f"--endpoints https://127.0.0.1:{CLIENT_PORT}")

    def __init__(self, work: Path) -> None:
        super().__init__(work)
        self.authority: Path = work / "ca.crt"

    def set_up(self) -> None:
        self.certify(self.authority, "-subj", "/CN=etcd", "-addext", "keyUsage=critical,keyCertSign")
        for host in self.home, self.away, *self.members:
            shutil.copy(self.authority, host.file(f"{AUTHORITY}.crt"))
            self.certify(host.file(f"{IDENTITY}.crt"), "-subj", f"/O={host.address}", "-addext", "basicConstraints=CA:FALSE",
                         "-addext", f"subjectAltName=IP:{host.address},IP:127.0.0.1",
                         "-CA", self.authority, "-CAkey", self.authority.with_suffix(".key"))
        for host in self.members:
            host.write("/etc/default/etcd", self.etcd_settings(host))
        for host in self.home, self.away:
            # The hosts have the same Debian as this machine.
            run("mount", "--bind", "--read-only", MODULES, host.file(MODULES))
            for file in "/usr/bin/patroni", "/usr/lib/systemd/system/patroni.service":
                shutil.copy(file, host.file(file))
            host.write(CONFIGURATION, json.dumps(self.configuration(host)))
        self.cluster.power_on(["shop"])
        for member in self.etcd():
            member.start()
        self.agent(self.home).start()
        wait_for("Patroni's primary", lambda: self.answers(self.home, "primary"))
        DebianServer(self.home).sql(SHOP)
        self.agent(self.away).start()
        for host in self.home, self.away:
            host.do("systemctl start shop socket-writer")

    @staticmethod
    def certify(file: Path, *options: object) -> None:
        run("openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-out", file,
            "-keyout", file.with_suffix(".key"), *options)
        file.with_suffix(".key").chmod(0o644)

    def etcd_settings(self, host: Machine) -> str:
        settings: dict[str, str] = {
            "NAME": host.address, "INITIAL_CLUSTER": ",".join(f"{one.address}=http://{one.address}:{PEER_PORT}" for one in self.members),
            "LISTEN_CLIENT_URLS": f"https://0.0.0.0:{CLIENT_PORT}", "ADVERTISE_CLIENT_URLS": f"https://{host.address}:{CLIENT_PORT}",
            "LISTEN_PEER_URLS": f"http://0.0.0.0:{PEER_PORT}", "INITIAL_ADVERTISE_PEER_URLS": f"http://{host.address}:{PEER_PORT}",
            "CERT_FILE": f"{IDENTITY}.crt", "KEY_FILE": f"{IDENTITY}.key", "TRUSTED_CA_FILE": f"{AUTHORITY}.crt",
            "CLIENT_CERT_AUTH": "true"}
        return "".join(f"ETCD_{name}={value}\n" for name, value in settings.items())

    def configuration(self, host: Machine) -> dict[str, Any]:
        def reached(port: int) -> dict[str, str]:
            return {"listen": f"0.0.0.0:{port}", "connect_address": f"{host.address}:{port}"}

        return {
            "scope": "shop", "name": host.site.name, "restapi": reached(REST_PORT),
            "etcd3": {"hosts": [f"{one.address}:{CLIENT_PORT}" for one in self.members], "protocol": "https",
                      "cacert": f"{AUTHORITY}.crt", "cert": f"{IDENTITY}.crt", "key": f"{IDENTITY}.key"},
            "bootstrap": {"dcs": {"failsafe_mode": True}, "initdb": [{"auth": "trust"}, {"encoding": "UTF8"}]},
            "postgresql": reached(PORT) | {
                "data_dir": "/var/lib/postgresql/patroni", "bin_dir": DebianServer(host).programs,
                # Otherwise the standby's clone waits for a spread checkpoint.
                "basebackup": [{"checkpoint": "fast"}],
                "authentication": {"superuser": {"username": "postgres"}, "replication": {"username": "postgres"}},
                "pg_hba": [SOCKET_RULE, SHOP_RULE, "local all postgres trust", "host all,replication postgres all trust"],
                "parameters": {"unix_socket_directories": DebianServer.socket}},
        }

    def answers(self, host: Machine, endpoint: str) -> bool:
        return self.cluster.desk.type(f"curl -fs -m 5 http://{host.address}:{REST_PORT}/{endpoint}", is_noted=False).code == DONE

    def stored(self, key: str) -> str:
        return self.members[0].type(f"{self.etcdctl} get --print-value-only /service/shop/{key}", is_noted=False).text

    def is_ready(self) -> bool:
        """`failsafe_mode` works only once the leader has recorded the members."""
        if not all(one.host.state(one.unit) == "active" for one in self.etcd()) or not self.answers(self.away, "replica"):
            return False
        standby: str = self.away.site.name
        return (self.home.site.name in self.stored("leader") and standby in self.stored("failsafe")
                and "running" in self.stored(f"members/{standby}"))

    def has_moved(self) -> bool:
        return self.away.site.name in self.stored("leader")

    def grace(self) -> float:
        return GRACE

    def agent(self, host: Machine) -> Service:
        return Service(host, "patroni", CONFIGURATION, (f":{CLIENT_PORT}", ":2397"), f"{IDENTITY}.crt", self.authority, (CLIENT_PORT,),
                       peer_ports=(REST_PORT,))

    def controllers(self) -> list[Service]:
        return self.etcd()

    def etcd(self) -> list[Service]:
        return [Service(host, "etcd", "/etc/default/etcd", (f"0.0.0.0:{CLIENT_PORT}", "0.0.0.0:2397"), f"{IDENTITY}.crt", self.authority,
                        (CLIENT_PORT, PEER_PORT)) for host in self.members]


if __name__ == "__main__":
    serve(Patroni, expects_pages=False)
