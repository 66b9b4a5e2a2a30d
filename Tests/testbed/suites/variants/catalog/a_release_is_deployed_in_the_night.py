"""A release migrates the schema while the old region is down."""

from testbed.clusters.namespace import NamespaceCluster

ABOUT = "timeouts locks"


def during_outage(cluster: NamespaceCluster) -> None:
    cluster.servers.sql(cluster.servers.away, "ALTER TABLE orders ADD coupon text NOT NULL DEFAULT ''; VACUUM FULL orders; CHECKPOINT", "shop")
