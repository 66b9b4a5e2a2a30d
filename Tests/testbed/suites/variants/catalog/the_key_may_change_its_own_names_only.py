"""Corporate DNS administrators restrict a key to individual records (TechnitiumSoftware/DnsServer#755)."""

from testbed.clusters.namespace import NamespaceCluster
from testbed.services.bind import NAME

ABOUT = "policy"


def outline(cluster: NamespaceCluster) -> None:
    cluster.names.policy = f"update-policy {{ grant holdfast name {NAME} A AAAA; grant holdfast name _holdfast.{NAME} TXT; }};"
