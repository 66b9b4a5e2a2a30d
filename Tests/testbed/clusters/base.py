"""The base of multi-host test clusters: three regions of two hosts, a workstation, DNS, a pager, and a database pair."""

import json
from collections.abc import Callable, Sequence
from concurrent.futures import ThreadPoolExecutor
from typing import Any, Generic

from testbed.hosts.host import Diary, Host
from testbed.hosts.sites import H, Site, bracketed, build_router
from testbed.paths import TESTBED
from testbed.services.bind import NameServer
from testbed.services.pager import Pager
from testbed.services.postgres import PORT, ServerPair

PAGER_PORT = 9000
#: The settings of services/database_shop.py.
SHOP = {"page": "HTTP/1.1 200 OK\r\nConnection: close\r\nContent-Length: 3\r\n\r\nok\n", "asks_database": False, "certificate": None,
        "port": PORT}
SHOP_COMMAND = "/usr/bin/python3 /srv/shop.py"


def side_by_side(work: Callable[[H], Any], hosts: Sequence[H]) -> list[Any]:
    with ThreadPoolExecutor(len(hosts)) as pool:
        return list(pool.map(work, hosts))


def install_shop(host: Host, settings: dict[str, Any]) -> None:
    host.write("/etc/shop.json", json.dumps(settings))
    host.write("/srv/shop.py", (TESTBED / "services/database_shop.py").read_text())


class TestCluster(Generic[H]):
    """Subclasses create the hosts. A serving region's first host runs its database; `desk` is the operator's workstation."""

    def __init__(self, regions: list[Site[H]], desk: H, name_server: H, pager_address: str, diary: Diary) -> None:
        self.regions, self.outside, self.desk, self.diary = regions, desk.site, desk, diary
        self.east, self.west, self.witness = regions
        self.agents = [host for site in regions for host in site.hosts]
        self.hosts: list[H] = [*self.agents, *self.outside.hosts]
        self.names = NameServer(name_server)
        self.servers = ServerPair(self.east.first, self.west.first)
        self.pager = Pager(pager_address, PAGER_PORT, diary=diary)

    @property
    def pager_url(self) -> str:
        return f"http://{bracketed(self.outside.router)}:{PAGER_PORT}"

    def build_network(self) -> None:
        """In the network namespace of this process, which must be an empty one."""
        build_router([*self.regions, self.outside])
        self.pager.listen()

    def start_name_server(self, key_file: str) -> None:
        """Writes the zone's key to that file on the workstation."""
        self.desk.write(key_file, self.names.make_key())
        self.names.start()
