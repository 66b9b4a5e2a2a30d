"""Real servers behind the instances of moto: they are promoted, and made replicas again, when the instances are."""

import json
import threading
import time

from testbed.clusters.printshop.postgres import Postgres
from testbed.hosts.network import inside
from testbed.hosts.regions import SERVING, WEST, Region, other
from testbed.services.aws import AWS
from testbed.services.aws_account import INSTANCES
from testbed.services.postgres import AS_POSTGRES, BIN, PORT


class RDS(threading.Thread):
    def __init__(self, aws: AWS, postgres: Postgres) -> None:
        super().__init__(daemon=True)
        self.aws, self.postgres = aws, postgres

    def run(self) -> None:
        replicas = {WEST.name}
        while True:
            sources = json.loads(self.aws.request("SOURCES"))
            for region in SERVING:
                is_replica = bool(sources.get(INSTANCES[region.name]))
                if is_replica and region.name not in replicas:
                    self.replicate(region)
                    replicas.add(region.name)
                elif not is_replica and region.name in replicas:
                    self.postgres.ask(region, "SELECT pg_promote()")
                    replicas.remove(region.name)
            time.sleep(0.3)

    def replicate(self, region: Region) -> None:
        postgres, data = self.postgres, self.postgres.data(region)
        if not postgres.off(region).exists():
            postgres.off(region).touch()
            inside(region, *AS_POSTGRES, BIN / "pg_ctl", "-D", data, "-m", "immediate", "-w", "-s", "stop")
        data.rename(data.with_suffix(f".{time.monotonic_ns()}"))
        source = f"host={other(region).address} port={PORT} user=postgres"
        postgres.on(region).clone(source, "--no-sync")
        postgres.off(region).unlink()
