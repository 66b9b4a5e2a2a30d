"""Two operators have the plan on their laptops, and one has not pulled (hashicorp/nomad#2569)."""

from testbed.clusters.namespace import NamespaceCluster

NOTIFIED = "applied: check queue"


def after_apply(cluster: NamespaceCluster) -> None:
    cluster.plan["checks"]["queue"] = {"uses": "http", "with": {"url": "{{region.endpoints.web}}/health"}}
    cluster.apply_plan()
    del cluster.plan["checks"]["queue"]
    cluster.apply_plan()
