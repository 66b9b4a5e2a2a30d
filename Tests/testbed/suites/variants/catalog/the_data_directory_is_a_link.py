"""Moving the data to a larger disk leaves a symlink at the old path (canonical/postgresql-k8s-operator#1444)."""

from testbed.clusters.namespace import NamespaceCluster

ABOUT = "data"


def hosts(cluster: NamespaceCluster) -> None:
    for host in cluster.servers.hosts:
        host.add_disk("/srv/large", 800, "postgres")


def servers(cluster: NamespaceCluster) -> None:
    data = cluster.servers.data
    for host in cluster.servers.hosts:
        host.do(f"mv {data} /srv/large/main && ln -s /srv/large/main {data}")
