"""Roles created before PostgreSQL 14 still have MD5 passwords."""

from testbed.clusters.namespace import NamespaceCluster

ABOUT = "logins"


def servers(cluster: NamespaceCluster) -> None:
    cluster.servers.set(password_encryption="md5")
    for host in cluster.servers.hosts:
        host.do(f"sed -i s/scram-sha-256/md5/ {cluster.servers.etc}/pg_hba.conf")
