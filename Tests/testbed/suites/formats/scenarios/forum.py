"""The dumps of a whole MariaDB server restore, with a view and an account."""

from testbed.suites.formats.applications import FORUM, verify_restores
from testbed.suites.formats.servers import SampleServers

SECONDS = 40


def run(servers: SampleServers) -> None:
    verify_restores(servers, FORUM)
