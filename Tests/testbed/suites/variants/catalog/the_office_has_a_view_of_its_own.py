"""Split-horizon DNS gives internal clients and customers different answers."""

from testbed.clusters.namespace import NamespaceCluster
from testbed.services.bind import ZONE


def hosts(cluster: NamespaceCluster) -> None:
    inside = cluster.controller.address
    records = ["$TTL 5", "@ SOA ns1 root 1 1 1 1 1", "@ NS ns1", *cluster.names.records, ""]
    cluster.names.host.write("/var/lib/bind/office", "\n".join(records))
    office = f'match-clients {{ !key holdfast; {inside}; }}; zone "{ZONE}" {{ type primary; file "office"; }};'
    cluster.names.zones = f'view "office" {{ {office} }}; view "public" {{ {{zone}} }};'
