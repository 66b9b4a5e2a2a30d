"""The starter plan from `holdfast init` has no database step."""

from testbed.clusters.namespace import NamespaceCluster, as_yaml

NOTIFIED = "no postgres.promote step"
ABOUT = "notation"


def files(cluster: NamespaceCluster) -> None:
    verify = {"id": "verify", "uses": "http.verify", "with": {"url": "{{target.endpoints.web}}/health"}}
    dns = {"id": "dns", "uses": "dns.failover", "with": {"record": "public", "to": "{{target}}"}}
    first = {"region-failure": cluster.plan["scenarios"]["region-failure"] | {"runbook": [dns, verify | {"needs": "dns"}]}}
    cluster.notation = lambda plan: as_yaml(plan | {"scenarios": first})


def fix(cluster: NamespaceCluster) -> None:
    cluster.notation = as_yaml
    cluster.apply_plan()
