"""Hosts with addresses, and the networks between them. This process is their router."""

import ipaddress
import os
import signal
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any, Generic, TypeVar

from testbed.hosts.host import Diary, Host
from testbed.support.programs import run

H = TypeVar("H", bound="SiteHost")


@dataclass(eq=False)
class Site(Generic[H]):
    """A region, or the internet: one network behind the router."""

    name: str
    label: str
    ipv4: str
    ipv6: str = ""
    is_ipv6: bool = False
    hosts: list[H] = field(default_factory=list)

    @property
    def network(self) -> ipaddress.IPv4Network | ipaddress.IPv6Network:
        return ipaddress.ip_network(self.ipv6 if self.is_ipv6 else self.ipv4)

    @property
    def router(self) -> str:
        return str(self.network[1])

    @property
    def first(self) -> H:
        return self.hosts[0]

    def build(self) -> None:
        ip(f"link add {self.label} type bridge", f"address add {self.router}/{self.network.prefixlen} dev {self.label}",
           f"link set {self.label} up")

    def cut(self, verdict: str) -> None:
        """Partitions the site; its hosts still reach each other."""
        rules = f"iifname {self.label} oifname != {self.label} drop; oifname {self.label} iifname != {self.label} {verdict};"
        run("nft", "-f", "-", input=f"""table inet cut {{
            chain through {{ type filter hook forward priority -10; {rules} }}
            chain here {{ type filter hook input priority -10; iifname {self.label} meta l4proto {{ tcp, udp }} drop; }}
        }}\n""")

    @staticmethod
    def join() -> None:
        run("nft", "delete", "table", "inet", "cut")


def ip(*commands: str, inside: tuple[str, ...] = ()) -> None:
    run(*inside, "ip", "-batch", "-", input="\n".join(commands) + "\n")


def bracketed(host: str) -> str:
    """Formatted for use in a URL."""
    return f"[{host}]" if ":" in host else host


def build_router(sites: list[Site[H]]) -> None:
    Path("/proc/sys/net/ipv4/ip_forward").write_text("1\n")
    ip("link set lo up")
    for site in sites:
        site.build()


class SiteHost(Host):
    """A host that has an address in a site, and can lose its power."""

    def __init__(self, site: Site[Any], label: str, number: int, diary: Diary) -> None:
        self.site, self.label, self.number, self.diary = site, label, number, diary
        #: The name by which others know it, if not by its address.
        self.name: str | None = None
        #: Its first process; 0 until it has booted.
        self.process = 0
        self.boots = 0
        site.hosts.append(self)

    @property
    def address(self) -> str:
        return str(self.site.network[self.number])

    @property
    def known(self) -> str:
        return self.name or self.address

    @property
    def plug(self) -> str:
        """The router's end of its veth pair."""
        return f"{self.label}.{self.boots}"

    def connect(self, process: int) -> None:
        """Joins the network namespace of its new first process to the site."""
        self.process, self.boots = process, self.boots + 1
        ip(f"link add {self.plug} type veth peer name eth0 address 02:00:00:00:00:{self.number:02x} netns {process}",
           f"link set {self.plug} master {self.site.label} up")
        ip("link set lo up", f"address add {self.address}/{self.site.network.prefixlen} dev eth0 nodad", "link set eth0 up",
           f"route add default via {self.site.router}", inside=("nsenter", f"--target={process}", "--net"))

    def power_off(self) -> None:
        """Disconnects the network first, so that no program can announce its shutdown."""
        if self.diary:
            self.diary.note(f"{self.label} loses its power")
        ip(f"link delete {self.plug}")
        os.kill(self.process, signal.SIGKILL)
