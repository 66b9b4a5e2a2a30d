"""Two people have the plan on their laptops, and one has not pulled (hashicorp/nomad#2569)."""

from testbed.clusters.namespace import Company

TOLD = "applied: check queue"


def morning(company: Company) -> None:
    company.plan["checks"]["queue"] = {"uses": "http", "with": {"url": "{{region.endpoints.web}}/health"}}
    company.apply_plan()
    del company.plan["checks"]["queue"]
    company.apply_plan()
