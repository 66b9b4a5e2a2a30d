"""Passwords are kept out of connection strings, in a passfile that only root can read."""

import re

from testbed.clusters.namespace import NamespaceCluster

ABOUT = "logins"


def files(cluster: NamespaceCluster) -> None:
    for host, logins in cluster.logins.items():
        host.write("/etc/holdfast/pgpass", f"*:*:*:*:{cluster.servers.password}\n", 0o600)
        logins |= {name: re.sub("password='.*'", "passfile=/etc/holdfast/pgpass", login) for name, login in logins.items()}
