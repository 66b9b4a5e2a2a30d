"""Clients that write to one application in both regions all the time, wherever DNS points."""

import http.client
import threading
import time
from collections.abc import Sequence
from dataclasses import dataclass
from itertools import count

from testbed.hosts.sites import SiteHost
from testbed.suites.applications.products import Application


@dataclass(frozen=True)
class Write:
    key: str
    host: SiteHost
    sent: float
    answered: float
    is_confirmed: bool


class Load:
    #: In seconds, between a client's writes.
    PAUSE = 0.3

    def __init__(self, application: Application, hosts: Sequence[SiteHost]) -> None:
        self.application = application
        self.writes: list[Write] = []
        #: The keys of confirmed writes that a failover has lost, within what it announced.
        self.written_off: set[str] = set()
        for host in hosts:
            threading.Thread(target=self.keep_writing, args=(host,), daemon=True).start()

    def keep_writing(self, host: SiteHost) -> None:
        for number in count():
            key, sent = f"{host.address}-{number}", time.monotonic()
            try:
                is_confirmed = self.application.write(host.address, key)
            except (OSError, http.client.HTTPException):
                is_confirmed = False
            self.writes.append(Write(key, host, sent, time.monotonic(), is_confirmed))
            time.sleep(self.PAUSE)

    def sent_to(self, host: SiteHost, since: float = 0) -> list[Write]:
        return [one for one in self.writes.copy() if one.host is host and one.sent > since]

    def confirmed(self, host: SiteHost, since: float = 0) -> list[Write]:
        return [one for one in self.sent_to(host, since) if one.is_confirmed]


def writers(writes: list[Write]) -> list[SiteHost]:
    """The shortest succession of single writers that explains the confirmed writes.

    A write commits at some instant between its request and its response: a server that is starting holds a request for seconds.
    """
    succession: list[SiteHost] = []
    replaced_at: dict[str, float] = {}
    for write in sorted((one for one in writes if one.is_confirmed), key=lambda one: one.answered):
        if succession:
            if write.host is succession[-1] or write.sent < replaced_at.get(write.host.address, 0):
                continue
            replaced_at[succession[-1].address] = write.answered
        succession.append(write.host)
    return succession
