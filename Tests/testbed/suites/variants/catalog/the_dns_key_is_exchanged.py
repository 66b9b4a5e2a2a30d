"""DNS administrators rotate keys without knowing who has a copy."""

from testbed.clusters.namespace import NamespaceCluster

NOTIFIED = "BADSIG"
ABOUT = "key"


def after_apply(cluster: NamespaceCluster) -> None:
    cluster.names.make_key()
    cluster.names.host.do("systemctl reload named")


def fix(cluster: NamespaceCluster) -> None:
    cluster.copy_dns_key()
