"""holdfast recover brings back a Compose project, with its image, from only the repository and its password."""

from testbed.suites.formats.applications import NOTES, verify_restores
from testbed.suites.formats.servers import SampleServers

SECONDS = 90


def run(servers: SampleServers) -> None:
    verify_restores(servers, NOTES)
