"""The busiest table is in a tablespace on a fast disk (patroni/patroni#1494)."""

from testbed.clusters.namespace import NamespaceCluster


def hosts(cluster: NamespaceCluster) -> None:
    for host in cluster.servers.hosts:
        host.add_disk("/srv/fast", 200, "postgres")
        host.do("install -d -o postgres -m 700 /srv/fast/shop")


def database(cluster: NamespaceCluster) -> None:
    cluster.servers.sql(cluster.servers.home, "CREATE TABLESPACE fast LOCATION '/srv/fast/shop';"
                                              "ALTER TABLE orders SET TABLESPACE fast;", "shop")
