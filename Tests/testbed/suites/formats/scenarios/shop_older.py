"""A time selects the older dump and the older files."""

from testbed.suites.formats.applications import SHOP, verify_restores
from testbed.suites.formats.servers import SampleServers

SECONDS = 20


def run(servers: SampleServers) -> None:
    verify_restores(servers, SHOP, slice(1, None))
