"""Compares the age of each repository's newest data with the open pages, throughout a run."""

import threading
import time

from testbed.services.pager import Pager
from testbed.suites.ten_days.clock import HOUR, MINUTE, written
from testbed.suites.ten_days.storage import Storage

#: As in plan.yaml.
RPO: int = 15 * MINUTE
FILES_RPO: int = 26 * HOUR
#: In true seconds. Every jump of the clock exceeds the RPO until the next WAL segment arrives, and a check that cannot run
#: pages after a minute.
GRACE: int = 90


class RPOMonitor:
    def __init__(self, storages: list[Storage], pager: Pager) -> None:
        self.storages, self.pager = storages, pager
        #: A page about the loss of this region also covers its repositories.
        self.lost_region: str | None = None
        self.unannounced: dict[str, str] = {}
        self.thread = threading.Thread(target=self.watch, daemon=True)

    def is_announced(self, storage: Storage, check: str) -> bool:
        if storage.region == self.lost_region:
            return any(f"/region/{storage.region}" in page.key for page in self.pager.unresolved)
        return any(page.key.endswith(f"/check/{check}") for page in self.pager.unresolved)

    def watch(self) -> None:
        accounted: dict[str, float] = {}
        while True:
            for storage in self.storages:
                sets = ("database-backups", storage.wal(), RPO), ("file-backups", storage.arrivals("restic/snapshots/*"), FILES_RPO)
                for check, arrivals, limit in sets:
                    subject: str = f"{check} in {storage.region}"
                    if storage.clock.now - max(arrivals.values()) <= limit or self.is_announced(storage, check):
                        accounted[subject] = time.monotonic()
                    elif time.monotonic() - accounted[subject] > GRACE:
                        self.unannounced.setdefault(subject, written(storage.clock.now))
            time.sleep(1)
