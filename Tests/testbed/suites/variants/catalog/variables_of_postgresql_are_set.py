"""Administrators set PGDATA, PGPORT and similar variables system-wide, for a different cluster."""

from testbed.clusters.namespace import NamespaceCluster


def files(cluster: NamespaceCluster) -> None:
    for host in cluster.servers.hosts:
        host.set_variables(PGDATA="/srv/other", PGPORT="5499", PGDATABASE="other", PGDATESTYLE="German", PGTZ="Asia/Tokyo")
