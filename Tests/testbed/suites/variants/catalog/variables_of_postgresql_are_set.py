"""Administrators set PGDATA, PGPORT and the like for all, for another cluster than this one."""

from testbed.clusters.namespace import NamespaceCluster


def files(cluster: NamespaceCluster) -> None:
    for host in cluster.servers.hosts:
        host.set_variables(PGDATA="/srv/other", PGPORT="5499", PGDATABASE="other", PGDATESTYLE="German", PGTZ="Asia/Tokyo")
