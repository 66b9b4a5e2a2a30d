"""The application of one region: it takes 20 orders a second through HAProxy, and its page needs the database."""

import itertools
import socket
import threading
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import psycopg2  # type: ignore[import-untyped]

DATABASE: str = "host=127.0.0.1 port=5000 dbname=shop user=shop connect_timeout=2"


class Page(BaseHTTPRequestHandler):
    served_at: float = 0

    def do_GET(self) -> None:
        self.send_response(200 if time.monotonic() - Page.served_at < 1 else 503)
        self.end_headers()

    def log_message(self, *_: object) -> None:
        pass


def take_orders() -> None:
    """Records each acknowledged order, with the times of the request and of the answer."""
    connection = None
    with open("/var/log/orders", "a", buffering=1, encoding="utf-8") as log:
        for number in itertools.count(time.monotonic_ns()):
            order, asked = f"{socket.gethostname()}-{number}", time.monotonic()
            try:
                connection = connection or psycopg2.connect(DATABASE)
                connection.autocommit = True
                connection.cursor().execute("INSERT INTO orders VALUES (%s)", [order])
                Page.served_at = time.monotonic()
                log.write(f"{order} {asked} {Page.served_at}\n")
            except psycopg2.Error:
                connection = None
            time.sleep(0.05)


if __name__ == "__main__":
    threading.Thread(target=ThreadingHTTPServer(("", 8080), Page).serve_forever, daemon=True).start()
    take_orders()
