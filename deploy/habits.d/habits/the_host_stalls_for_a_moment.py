"""While a backup or a snapshot takes all of the disk, no program that is started gets on."""

import time

from company import Company


def hosts(company: Company) -> None:
    home = company.servers.home
    home.write("/srv/stalling/nft", '#!/bin/sh\nfor one in 1 2; do rm /run/stall-$one 2>/dev/null && sleep 60; done\nexec /usr/sbin/nft "$@"\n', 0o755)
    home.append("/etc/systemd/system/holdfast-agent.service", "Environment=PATH=/srv/stalling:/usr/sbin:/usr/bin\n")


def afternoon(company: Company) -> None:
    company.servers.home.do("touch /run/stall-1 /run/stall-2; while test -e /run/stall-2; do sleep 0.1; done")
    # What customers meet from now on is put down to the lost region.
    time.sleep(2)
