"""Two people have the plan on their laptops, and one has not pulled (hashicorp/nomad#2569)."""

from testbed.clusters.namespace import NamespaceCluster

TOLD = "applied: check queue"


def morning(cluster: NamespaceCluster) -> None:
    cluster.plan["checks"]["queue"] = {"uses": "http", "with": {"url": "{{region.endpoints.web}}/health"}}
    cluster.apply_plan()
    del cluster.plan["checks"]["queue"]
    cluster.apply_plan()
