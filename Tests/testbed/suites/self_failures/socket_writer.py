"""A job that writes through PostgreSQL's Unix socket. It runs on a database host, and logs each attempt as the shop does."""

import os
import socket
import time
from itertools import count
from typing import Any

import psycopg2  # type: ignore[import-untyped]

#: In seconds.
PERIOD: float = 0.1


def main() -> None:
    log: int = os.open("/srv/orders.log", os.O_WRONLY | os.O_APPEND | os.O_CREAT)
    connection: Any = None
    for number in count():
        name, asked, outcome = f"socket-{socket.gethostname()}-{number}", time.monotonic(), "taken"
        try:
            if connection is None or connection.closed:
                connection = psycopg2.connect(host="/var/run/postgresql", user="shop", dbname="shop", connect_timeout=2)
                connection.autocommit = True
            connection.cursor().execute("INSERT INTO orders (id) VALUES (%s)", (name,))
        except psycopg2.Error as error:
            outcome = "refused" if error.pgcode else "closed"
        os.write(log, f"{name} {asked:.4f} {time.monotonic():.4f} {outcome}\n".encode())
        time.sleep(PERIOD)


if __name__ == "__main__":
    main()
