# mypy: disable-error-code="import-not-found, import-untyped"
"""A queue in Redis. A job is removed only after it is done."""

import socket

from .models import Note


def redis(command: str) -> str:
    with socket.create_connection(("redis", 6379)) as connection, connection.makefile() as replies:
        connection.sendall(f"{command}\r\n".encode())
        reply = replies.readline()
        if not reply.startswith((":", "$")):
            raise ConnectionError(reply)
        return replies.readline() if reply.startswith("$") else reply[1:]


def work() -> None:
    while True:
        number = int(redis("BLMOVE jobs jobs LEFT LEFT 0"))
        for note in Note.objects.filter(number=number):
            note.size = note.file.size
            note.save()
        redis(f"LREM jobs 1 {number}")
