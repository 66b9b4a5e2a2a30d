"""Most shops have a health page that fails without their database."""

import json

from testbed.clusters.namespace import NamespaceCluster

NOTIFIED = "fenced in a standby"
ABOUT = "page"


def outline(cluster: NamespaceCluster) -> None:
    cluster.shop["asks_database"] = True


def fix(cluster: NamespaceCluster) -> None:
    for host in cluster.servers.hosts:
        host.write("/etc/shop.json", json.dumps(json.loads(host.read("/etc/shop.json")) | {"asks_database": False}))
        with cluster.stopping_the_shop():
            host.do("systemctl restart shop")
