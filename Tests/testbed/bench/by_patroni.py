"""A server in each region that serves, which Patroni looks after; its etcd is the one that Holdfast has."""

import json
import shutil

from testbed.suites.lab.etcd import CLIENT_PORT, PREFIX, USER
from testbed.bench.kept import Kept, own
from testbed.services.postgres import BIN, PORT
from testbed.hosts.regions import EAST, REGIONS, SERVING, WEST

REST_PORT = 8008
SCOPE = "main"
TIMES = {
    "default": {},
    # The least retry_timeout that its manual allows, and the least ttl by the manual's rule: loop_wait + 2 * retry_timeout.
    "fast": {"ttl": 7, "loop_wait": 1, "retry_timeout": 3},
}
SETTINGS = {"default": "ttl 30, loop_wait 10, retry_timeout 10",
            "fast": "ttl 7, loop_wait 1, retry_timeout 3 (from 3.2 on it takes no ttl below 20)"}
WAITS = dict.fromkeys(TIMES, "until the leader's key has expired, before which the old side's Patroni stops its server, "
                             "or else a watchdog")


class ByPatroni(Kept):
    def start(self):
        for region in SERVING:
            file = self.directory / f"{region.name}.yaml"
            file.write_text(json.dumps(self.configuration(region), indent=2))
            self.keep(f"patroni-{region.name}", region, "/usr/bin/patroni", own(file))
            if region is EAST:
                self.wait_until_it_writes(region)
        # Who may be promoted is known to it later than to the servers.
        self.lab.wait("Patroni to count on the standby", 60, self.has_candidate)

    def has_candidate(self):
        return WEST.name in self.lab.etcd.control("get", "--print-value-only", f"{PREFIX}{SCOPE}/sync")

    def configuration(self, region):
        def reached(port):
            return {"listen": f"{region.address}:{port}", "connect_address": f"{region.address}:{port}"}
        return {
            "scope": SCOPE, "namespace": PREFIX, "name": region.name, "restapi": reached(REST_PORT), "etcd3": self.store(region),
            "bootstrap": {"dcs": TIMES[self.times] | {"synchronous_mode": True}, "initdb": [{"auth": "trust"}, "no-sync"]},
            "postgresql": reached(PORT) | {
                "data_dir": str(self.data(region)), "bin_dir": str(BIN), "pgpass": str(self.directory / f"{region.name}.pass"),
                "authentication": {"superuser": {"username": "postgres"}, "replication": {"username": "postgres"}},
                "pg_hba": ["local all all trust", "host all all all trust", "host replication all all trust"],
                "parameters": {"fsync": "off", "unix_socket_directories": str(self.socket(region))}},
        }

    def store(self, region):
        etcd = self.lab.etcd
        files = {option: own(shutil.copy(etcd.directory / name, self.directory))
                 for option, name in {"cacert": "ca.crt", "cert": "client.crt", "key": "client.key"}.items()}
        # Its own region's member first, and no other for as long as that lives: else it takes one by chance, and may notice
        # only 30 s later that it has gone.
        hosts = [f"{one.address}:{CLIENT_PORT}" for one in sorted(REGIONS, key=lambda one: one is not region)]
        return files | {
            "hosts": hosts, "use_proxies": True, "protocol": "https", "username": USER, "password": etcd.passwords[USER]}


begin = ByPatroni
