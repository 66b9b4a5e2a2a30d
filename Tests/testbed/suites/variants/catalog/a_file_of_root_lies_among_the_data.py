"""Editing as root leaves a backup file in the data directory that postgres cannot read (vmware-archive/pg_rewind#54)."""

from testbed.clusters.namespace import NamespaceCluster


def after_apply(cluster: NamespaceCluster) -> None:
    cluster.servers.home.do(f"cd {cluster.servers.data} && install -m 600 postgresql.auto.conf postgresql.auto.conf.bak")
