"""Who edits as root leaves a copy in the data directory that the server's user cannot read (vmware-archive/pg_rewind#54)."""

from testbed.clusters.namespace import NamespaceCluster


def after_apply(cluster: NamespaceCluster) -> None:
    cluster.servers.home.do(f"cd {cluster.servers.data} && install -m 600 postgresql.auto.conf postgresql.auto.conf.bak")
