"""Who tunes with ALTER SYSTEM has settings for one host alone in postgresql.auto.conf, such as its own addresses."""

from testbed.clusters.namespace import NamespaceCluster

ABOUT = "names restart"


def files(cluster: NamespaceCluster) -> None:
    for host in cluster.servers.hosts:
        cluster.servers.sql(host, f"ALTER SYSTEM SET listen_addresses = '127.0.0.1,{host.address}'")
        host.do(f"systemctl restart {cluster.servers.unit}")
