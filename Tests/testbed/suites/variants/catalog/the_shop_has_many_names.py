"""A shop has a name for each country and brand, too many for one packet (kubernetes-sigs/external-dns#3837)."""

from testbed.clusters.namespace import NamespaceCluster

ABOUT = "record policy"


def files(cluster: NamespaceCluster) -> None:
    group = cluster.plan["dns"]["public"]
    record = group.pop("record")
    group["records"] = [record, *(record | {"name": f"brand-{number}.{record['name']}"} for number in range(60))]
