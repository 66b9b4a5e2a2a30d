"""The plan replaces an address record with a CNAME to a load balancer (kubernetes-sigs/external-dns#2855)."""

from testbed.clusters.namespace import NamespaceCluster
from testbed.services.bind import NAME, ZONE

NOTIFIED = "CNAME"
ABOUT = "record addresses policy"


def files(cluster: NamespaceCluster) -> None:
    cluster.plan["dns"]["public"]["record"] |= {
        "type": "CNAME", "values": {host.site.name: [f"{host.label}.{ZONE}."] for host in cluster.servers.hosts}}
    cluster.plan["scenarios"]["region-failure"]["runbook"][2]["with"] = {"url": "{{target.endpoints.web}}/health"}


def fix(cluster: NamespaceCluster) -> None:
    cluster.names.update(f"delete {NAME} A")
