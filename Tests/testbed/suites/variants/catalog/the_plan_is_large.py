"""A company with many services has hundreds of checks and steps in a plan."""

from testbed.clusters.namespace import NamespaceCluster


def files(cluster: NamespaceCluster) -> None:
    for number in range(150):
        cluster.plan["checks"][f"page-{number}"] = {"uses": "http", "with": {"url": "{{region.endpoints.web}}/health"}, "every": "1h"}
        cluster.plan["scenarios"]["region-failure"]["runbook"].append(
            {"id": f"verify-{number}", "uses": "http.verify", "with": {"url": "{{target.endpoints.web}}/health"},
             "needs": f"verify-{number - 10}" if number >= 10 else "verify"})
