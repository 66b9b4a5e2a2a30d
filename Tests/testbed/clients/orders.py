"""A customer of a database: writes a numbered order every few milliseconds, and notes which ones were taken, and when.

Run as a program: orders.py FILE FIRST CONNECTION…, in the network of the customer. Each line of the file is `number asked taken`,
in seconds of the wall clock; the numbers go on from the first, or from the last one in the file. It asks the connections in turn, so
that it finds the server that takes writes.
"""

import sys
import time
from dataclasses import dataclass
from itertools import count, cycle
from pathlib import Path

PERIOD = 0.02
# In seconds: a server that is there but busy answers sooner.
ANSWER = 5


@dataclass(frozen=True)
class Order:
    number: int
    asked: float
    taken: float


def orders(file):
    """The orders that were taken, as the customer noted them."""
    lines = file.read_text().splitlines() if file.exists() else []
    fields = [line.split() for line in lines if line.count(" ") == 2]
    return [Order(int(number), float(asked), float(taken)) for number, asked, taken in fields]


def keep_ordering(file, first, places):
    import psycopg2

    noted = orders(Path(file))
    first = noted[-1].number + 1 if noted else first
    connection, place = None, cycle(places)
    with open(file, "a", buffering=1) as taken:
        for number in count(first):
            asked = time.time()
            try:
                connection = connection or connect(psycopg2, next(place))
                with connection.cursor() as cursor:
                    cursor.execute("INSERT INTO orders VALUES (%s)", (number,))
                taken.write(f"{number} {asked:.6f} {time.time():.6f}\n")
            except psycopg2.Error:
                if connection:
                    connection.close()
                connection = None
            time.sleep(PERIOD)


def connect(psycopg2, place):
    # A server that is gone without a word is noticed by the time that an answer may take.
    milliseconds = 1000 * ANSWER
    connection = psycopg2.connect(place, connect_timeout=ANSWER, keepalives_idle=1, keepalives_interval=1, keepalives_count=ANSWER,
                                  tcp_user_timeout=milliseconds, options=f"-c statement_timeout={milliseconds}")
    connection.autocommit = True
    return connection


if __name__ == "__main__":
    keep_ordering(sys.argv[1], int(sys.argv[2]), sys.argv[3:])
