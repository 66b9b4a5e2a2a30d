"""Samples what is left of a fence's permission in the kernel, over netlink: `nft` would take too long beside a large set."""

import os
import socket
import struct
import threading
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from itertools import pairwise
from typing import Self

from testbed.hosts.network import in_network
from testbed.support.programs import Failure

#: In seconds.
PERIOD = 0.02
#: A dump that races with a renewal can miss both the old element and the new one.
TRIES = 3
# From linux/netlink.h and linux/netfilter/nf_tables.h.
NETLINK_NETFILTER, NFPROTO_INET = 12, 1
NLMSG_ERROR, NLMSG_DONE, NFT_MSG_GETSETELEM = 2, 3, 10 << 8 | 13
NLM_F_REQUEST, NLM_F_DUMP, NLA_TYPE_MASK = 0x1, 0x300, 0x3FFF
LIST_TABLE, LIST_SET, LIST_ELEMENTS, ELEM_EXPIRATION = 1, 2, 3, 5
HEADER = struct.Struct("IHHII")


class PermissionWatch:
    """Samples the set `lease` of a table for as long as its `with` lasts."""

    def __init__(self, network: str, table: str) -> None:
        with in_network(network):
            self.link = socket.socket(socket.AF_NETLINK, socket.SOCK_RAW, NETLINK_NETFILTER)
        body = struct.pack("Bxxx", NFPROTO_INET) + text_attribute(LIST_TABLE, table) + text_attribute(LIST_SET, "lease")
        self.request = HEADER.pack(HEADER.size + len(body), NFT_MSG_GETSETELEM, NLM_F_REQUEST | NLM_F_DUMP, 0, 0) + body
        #: When each was taken, and the seconds that were left; 0 while the fence is closed.
        self.samples: list[tuple[float, float]] = []
        self.is_over = threading.Event()
        self.pool = ThreadPoolExecutor(1)

    def __enter__(self) -> Self:
        self.sampling = self.pool.submit(self.sample)
        return self

    def __exit__(self, *_: object) -> None:
        self.is_over.set()
        with self.link, self.pool:
            self.sampling.result()

    def sample(self) -> None:
        while not self.is_over.wait(PERIOD):
            left = next((seconds for _ in range(TRIES) if (seconds := self.remaining())), 0.0)
            self.samples.append((time.monotonic(), left))

    def remaining(self) -> float:
        self.link.send(self.request)
        milliseconds = 0
        while True:
            answer = self.link.recv(1 << 16)
            while answer:
                length, kind, *_ = HEADER.unpack_from(answer)
                body, answer = answer[HEADER.size:length], answer[aligned(length):]
                if kind == NLMSG_DONE:
                    return milliseconds / 1000
                if kind == NLMSG_ERROR:
                    raise Failure(f"the fence's permission cannot be read: {os.strerror(-struct.unpack_from('i', body)[0])}")
                for _, element in attributes(dict(attributes(body[4:])).get(LIST_ELEMENTS, b"")):
                    milliseconds = int.from_bytes(dict(attributes(element))[ELEM_EXPIRATION], "big")

    def figures(self) -> dict[str, float]:
        pairs = list(pairwise(self.samples))
        return {"closings": sum(before > 0 and left == 0 for (_, before), (_, left) in pairs) + (self.samples[0][1] == 0),
                "seconds_closed": round(sum(at - since for (since, _), (at, left) in pairs if left == 0), 2),
                "least_permission_seconds": round(min(left for _, left in self.samples), 2),
                "longest_sample_gap_seconds": round(max(at - since for (since, _), (at, _) in pairs), 2)}


def aligned(length: int) -> int:
    return (length + 3) & ~3


def text_attribute(kind: int, text: str) -> bytes:
    value = text.encode() + b"\0"
    return struct.pack("HH", 4 + len(value), kind) + value.ljust(aligned(len(value)), b"\0")


def attributes(content: bytes) -> Iterator[tuple[int, bytes]]:
    while content:
        length, kind = struct.unpack_from("HH", content)
        yield kind & NLA_TYPE_MASK, content[4:length]
        content = content[aligned(length):]
