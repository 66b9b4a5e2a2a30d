"""In clouds all hosts of a region reach the others from one address."""

from testbed.clusters.namespace import Company
from testbed.support.programs import run


def hosts(company: Company) -> None:
    run("nft", "add table inet translation { chain out { type nat hook postrouting priority 100; tcp dport 7420 masquerade; }; }")
