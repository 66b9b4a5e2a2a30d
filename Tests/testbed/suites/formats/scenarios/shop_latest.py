"""The newest PostgreSQL dump and files in restic restore, with their owners, modes, a link and an empty directory."""

from testbed.suites.formats.applications import SHOP, verify_restores
from testbed.suites.formats.servers import SampleServers

SECONDS = 20


def run(servers: SampleServers) -> None:
    verify_restores(servers, SHOP, slice(1))
