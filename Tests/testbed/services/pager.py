"""Those who see the company from outside: a customer who orders by its name, and the pager of the person on call."""

import http.client
import json
import socket
import threading
import time
from dataclasses import dataclass
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from itertools import count

from testbed.clients import dns
from testbed.hosts.namespace import Diary, Host
from testbed.services.bind import NAME

PAGER_PORT = 9000


@dataclass(frozen=True)
class Order:
    """One try, as the shop has noted it."""

    name: str
    asked: float
    answered: float
    #: `taken`, `refused` by the database, or `closed` where it was not reached.
    outcome: str


def orders(host: Host) -> list[Order]:
    """Also of a host without power."""
    file = host.disks["/srv"] / "orders.log"
    lines = file.read_text().split("\n")[:-1] if file.exists() else []
    return [Order(name, float(asked), float(answered), outcome) for name, asked, answered, outcome in map(str.split, lines)]


class Customer(threading.Thread):
    PERIOD = 0.2

    def __init__(self, name_server: Host) -> None:
        super().__init__(daemon=True)
        self.name_server = name_server
        #: Where and when the last order was taken.
        self.last = ("", 0.0)

    def run(self) -> None:
        for number in count():
            asked = time.monotonic()
            for address in dns.ask(self.name_server.address, NAME).addresses[:1]:
                if self.order(address, f"customer-{number}"):
                    self.last = (address, asked)
            time.sleep(self.PERIOD)

    @staticmethod
    def order(address: str, name: str) -> bool:
        connection = http.client.HTTPConnection(address, 80, timeout=1)
        try:
            connection.request("POST", f"/order/{name}")
            return connection.getresponse().status == 200
        except (OSError, http.client.HTTPException):
            return False
        finally:
            connection.close()

    def is_served(self, host: Host, since: float) -> bool:
        address, asked = self.last
        return address == host.address and asked > since


@dataclass(frozen=True)
class Message:
    at: float
    severity: str
    key: str
    title: str
    details: list[str]

    @property
    def text(self) -> str:
        return "\n".join([self.title, *self.details])


class Pager:
    """It takes what is sent to a proxy too."""

    def __init__(self, diary: Diary) -> None:
        self.diary = diary
        self.messages: list[Message] = []
        #: So many of the next messages are answered with an error.
        self.refusals = 0

    def listen(self) -> None:
        pager = self

        class Handler(BaseHTTPRequestHandler):
            def do_POST(self) -> None:
                self.send_response(pager.take(self.rfile.read(int(self.headers["content-length"]))))
                self.end_headers()

            def log_message(self, *_: object) -> None:
                pass

        class Server(ThreadingHTTPServer):
            address_family = socket.AF_INET6

            def server_bind(self) -> None:
                """Without asking for its own name."""
                self.socket.bind(self.server_address)

        threading.Thread(target=Server(("::", PAGER_PORT), Handler).serve_forever, daemon=True).start()

    def take(self, body: bytes) -> int:
        if self.refusals:
            self.refusals -= 1
            return 503
        sent = json.loads(body)
        message = Message(time.monotonic(), sent["severity"], sent["deduplicationKey"], sent["title"], sent["details"])
        self.diary.note(f"{message.severity.upper()} {message.key}", message.text)
        self.messages.append(message)
        return 204

    @property
    def pages(self) -> list[Message]:
        return [one for one in self.messages if one.severity == "page"]

    @property
    def standing(self) -> list[Message]:
        """The pages that were not ended."""
        last = {one.key: one for one in self.messages if one.severity in ("page", "resolved")}
        return [one for one in last.values() if one.severity == "page"]
