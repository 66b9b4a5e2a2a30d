"""ALTER SYSTEM leaves host-specific settings, such as listen addresses, in postgresql.auto.conf."""

from testbed.clusters.namespace import NamespaceCluster

ABOUT = "names restart"


def files(cluster: NamespaceCluster) -> None:
    for host in cluster.servers.hosts:
        cluster.servers.sql(host, f"ALTER SYSTEM SET listen_addresses = '127.0.0.1,{host.address}'")
        host.do(f"systemctl restart {cluster.servers.unit}")
