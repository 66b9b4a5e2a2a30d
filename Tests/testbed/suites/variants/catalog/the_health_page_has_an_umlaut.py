"""Operators paste a URL as the browser displays it, without percent-encoding."""

from testbed.clusters.namespace import NamespaceCluster

ABOUT = "url"


def files(cluster: NamespaceCluster) -> None:
    cluster.plan["checks"]["web"]["with"]["url"] = "{{region.endpoints.web}}/zustand/münchen?für=alle"
