"""Who begins with the plan of `holdfast init` has no step for the database."""

from testbed.clusters.namespace import Company, as_yaml

TOLD = "no postgres.promote step"
ABOUT = "notation"


def files(company: Company) -> None:
    verify = {"id": "verify", "uses": "http.verify", "with": {"url": "{{target.endpoints.web}}/health"}}
    dns = {"id": "dns", "uses": "dns.failover", "with": {"record": "public", "to": "{{target}}"}}
    first = {"region-failure": company.plan["scenarios"]["region-failure"] | {"runbook": [dns, verify | {"needs": "dns"}]}}
    company.notation = lambda plan: as_yaml(plan | {"scenarios": first})


def fix(company: Company) -> None:
    company.notation = as_yaml
    company.apply_plan()
