"""Banks and governments use DNSSEC, and the longest keys (PowerDNS/pdns#12182)."""

from testbed.clusters.namespace import NamespaceCluster

ABOUT = "policy"


def outline(cluster: NamespaceCluster) -> None:
    cluster.names.algorithm = "hmac-sha512"
    cluster.names.policy += " dnssec-policy default;"
