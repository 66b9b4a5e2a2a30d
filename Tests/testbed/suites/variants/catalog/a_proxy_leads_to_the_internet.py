"""In large companies /etc/environment sets a proxy, and only the proxy resolves external names."""

from testbed.clusters.namespace import NamespaceCluster


def files(cluster: NamespaceCluster) -> None:
    cluster.plan["communications"]["channels"]["on-call"]["with"]["url"] = "http://alerts.example.net/pages"
    for host in (*cluster.agents, cluster.desk):
        host.set_variables(http_proxy=cluster.pager_url, https_proxy=cluster.pager_url, no_proxy="localhost")
