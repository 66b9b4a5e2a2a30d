"""People paste the address of a page as their browser shows it."""

from testbed.clusters.namespace import NamespaceCluster

ABOUT = "url"


def files(cluster: NamespaceCluster) -> None:
    cluster.plan["checks"]["web"]["with"]["url"] = "{{region.endpoints.web}}/zustand/münchen?für=alle"
