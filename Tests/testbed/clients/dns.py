"""One DNS question for an address (RFC 1035), as a customer's resolver asks it."""

import ipaddress
import os
import socket
import struct
from typing import NamedTuple


class Answer(NamedTuple):
    addresses: list
    ttl: int


NO_ANSWER = Answer([], 0)
A, AAAA = 1, 28


def ask(server, name, timeout=1.0):
    """The addresses of a name, of the family of the server's own; none where no good answer comes in time."""
    family, kind = (socket.AF_INET6, AAAA) if ":" in server else (socket.AF_INET, A)
    number = os.urandom(2)
    labels = b"".join(bytes([len(label)]) + label.encode() for label in name.split("."))
    question = labels + b"\0" + struct.pack(">HH", kind, 1)
    with socket.socket(family, socket.SOCK_DGRAM) as link:
        link.settimeout(timeout)
        try:
            link.connect((server, 53))
            link.send(number + struct.pack(">HHHHH", 0x0100, 1, 0, 0, 0) + question)
            return parse(link.recv(4096), number, 12 + len(question))
        except (OSError, struct.error, IndexError):
            return NO_ANSWER


def parse(message, number, start):
    flags, _, answers = struct.unpack(">HHH", message[2:8])
    if message[:2] != number or flags & 0x000F:
        return NO_ANSWER
    addresses, ttl, place = [], 0, start
    for _ in range(answers):
        place = after_name(message, place)
        kind, _, seconds, length = struct.unpack(">HHIH", message[place:place + 10])
        if kind in (A, AAAA):
            addresses.append(str(ipaddress.ip_address(message[place + 10:place + 10 + length])))
            ttl = seconds
        place += 10 + length
    return Answer(addresses, ttl)


def after_name(message, place):
    while True:
        length = message[place]
        if length & 0xC0:
            return place + 2
        place += 1 + length
        if length == 0:
            return place
