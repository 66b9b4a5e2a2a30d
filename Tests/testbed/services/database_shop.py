"""The shop on a database host: a health endpoint, customer writes, and a continuous local writer that no partition hides.

Run as a program, with /etc/shop.json. Each line of /srv/orders.log is one attempt, timestamped by the hosts' shared clock.
"""

import json
import os
import socket
import socketserver
import ssl
import threading
import time
from itertools import count
from pathlib import Path
from typing import Any

import psycopg2  # type: ignore[import-untyped]

#: In seconds.
PERIOD = 0.1
SETTINGS: dict[str, Any] = json.loads(Path("/etc/shop.json").read_text())
LOG = os.open("/srv/orders.log", os.O_WRONLY | os.O_APPEND | os.O_CREAT)


class Counter:
    """One connection to the database of this host, through the port that the fence guards."""

    def __init__(self) -> None:
        self.lock = threading.Lock()
        self.connection: Any = None

    def ask(self, statement: str, *values: str) -> str:
        """`taken`, `refused` where the server has answered, or `closed`."""
        with self.lock:
            # As in a connection pool: the server may have restarted while the connection was idle.
            is_old = self.connection is not None
            outcome = self.send(statement, values)
            return self.send(statement, values) if outcome == "closed" and is_old else outcome

    def send(self, statement: str, values: tuple[str, ...]) -> str:
        try:
            self.connection = self.connection or psycopg2.connect(
                host="127.0.0.1", port=SETTINGS["port"], user="shop", dbname="shop", sslmode="disable", connect_timeout=2,
                client_encoding="UTF8", tcp_user_timeout=1000)
            self.connection.autocommit = True
            self.connection.cursor().execute(statement, values)
        except psycopg2.Error as error:
            if error.pgcode and not self.connection.closed:
                return "refused"
            self.connection = None
            return "closed"
        return "taken"

    def write(self, name: str) -> bool:
        asked = time.monotonic()
        outcome = self.ask("INSERT INTO orders (id, note) VALUES (%s, %s) ON CONFLICT DO NOTHING", name, "Jörg's \\ \"poster\"\n")
        os.write(LOG, f"{name} {asked:.4f} {time.monotonic():.4f} {outcome}\n".encode())
        return outcome == "taken"


class Handler(socketserver.StreamRequestHandler):
    counter = Counter()

    def handle(self) -> None:
        method, path, *_ = [*self.rfile.readline().decode().split(), "", ""]
        while self.rfile.readline().strip():
            pass
        if method == "POST":
            self.answer(self.counter.write(path.removeprefix("/order/")))
        elif SETTINGS["asks_database"]:
            self.answer(self.counter.ask("SELECT 1") == "taken")
        else:
            self.wfile.write(SETTINGS["page"].encode())

    def answer(self, is_well: bool) -> None:
        self.wfile.write(f"HTTP/1.1 {200 if is_well else 503} So\r\nConnection: close\r\nContent-Length: 0\r\n\r\n".encode())


class Server(socketserver.ThreadingTCPServer):
    address_family, allow_reuse_address, daemon_threads, request_queue_size = socket.AF_INET6, True, True, 1024

    def handle_error(self, *_: object) -> None:
        """Clients may disconnect at any time."""


def main() -> None:
    servers = [Server(("::", 80), Handler)]
    if SETTINGS["certificate"]:
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(SETTINGS["certificate"])
        servers.append(Server(("::", 443), Handler))
        servers[1].socket = context.wrap_socket(servers[1].socket, server_side=True, do_handshake_on_connect=False)
    for server in servers:
        threading.Thread(target=server.serve_forever, daemon=True).start()
    job, began = Counter(), time.monotonic_ns()
    for number in count():
        job.write(f"job-{socket.gethostname()}-{began}-{number}")
        time.sleep(PERIOD)


if __name__ == "__main__":
    main()
