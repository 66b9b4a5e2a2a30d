"""Backups of large databases take hours, so one is running during any move (patroni/patroni#3224)."""

from testbed.clusters.namespace import NamespaceCluster

ABOUT = "senders"


def after_apply(cluster: NamespaceCluster) -> None:
    servers = cluster.servers
    servers.home.do(f"setsid -f runuser -u postgres -- {servers.programs}/pg_basebackup -p {servers.port} -c fast --max-rate 32k "
                    "-X none -F tar -D - >/dev/null 2>&1")
