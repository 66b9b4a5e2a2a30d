"""The writes of services/database_shop.py: its log of all attempts, and a customer who finds it by DNS."""

import http.client
import threading
import time
from dataclasses import dataclass
from itertools import count

from testbed.clients import dns
from testbed.hosts.host import Host
from testbed.hosts.sites import SiteHost


@dataclass(frozen=True)
class Write:
    """One attempt, as the shop has logged it."""

    name: str
    asked: float
    answered: float
    #: `taken`, `refused` by the database, or `closed` where it was not reached.
    outcome: str

    @property
    def is_taken(self) -> bool:
        return self.outcome == "taken"


def writes(host: Host) -> list[Write]:
    """Also works while the host is powered off."""
    file = host.stored("/srv/orders.log")
    lines = file.read_text().split("\n")[:-1] if file.exists() else []
    return [Write(name, float(asked), float(answered), outcome) for name, asked, answered, outcome in map(str.split, lines)]


class Customer(threading.Thread):
    PERIOD = 0.2

    def __init__(self, name_server: SiteHost, name: str) -> None:
        super().__init__(daemon=True)
        self.name_server, self.shop = name_server, name
        #: Where and when the last write was taken.
        self.last = ("", 0.0)

    def run(self) -> None:
        for number in count():
            asked = time.monotonic()
            for address in dns.ask(self.name_server.address, self.shop).addresses[:1]:
                if self.write(address, f"customer-{number}"):
                    self.last = (address, asked)
            time.sleep(self.PERIOD)

    @staticmethod
    def write(address: str, name: str) -> bool:
        connection = http.client.HTTPConnection(address, 80, timeout=1)
        try:
            connection.request("POST", f"/order/{name}")
            return connection.getresponse().status == 200
        except (OSError, http.client.HTTPException):
            return False
        finally:
            connection.close()

    def is_served(self, host: SiteHost, since: float) -> bool:
        address, asked = self.last
        return address == host.address and asked > since
