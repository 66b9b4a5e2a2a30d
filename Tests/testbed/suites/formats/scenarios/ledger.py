"""pgBackRest's backups restore to a time just before rows were deleted, and by name."""

from testbed.suites.formats.applications import LEDGER, verify_restores
from testbed.suites.formats.servers import SampleServers

SECONDS = 40


def run(servers: SampleServers) -> None:
    verify_restores(servers, LEDGER)
