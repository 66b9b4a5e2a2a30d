"""Terraform, Jsonnet and Python write a plan as JSON, with everything but ASCII escaped (buildkite/agent#1798)."""

import json

from testbed.clusters.namespace import NamespaceCluster

ABOUT = "notation"


def files(cluster: NamespaceCluster) -> None:
    cluster.notation = json.dumps
    cluster.plan["scenarios"]["region-failure"]["runbook"].append(
        {"id": "tell", "uses": "notify", "with": {"channel": "on-call", "text": "🚚 shop is in {{target}}"}, "needs": "dns"})
