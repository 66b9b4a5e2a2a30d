"""A script that people only ever start from a shell needs no `#!`."""

from testbed.clusters.namespace import Company


def files(company: Company) -> None:
    company.add_hook("warm-up", "echo warm\n")
    company.plan["checks"]["warm"] = {"uses": "hook", "with": {"hook": "warm-up"}, "every": "2s", "critical": True}
    for host in company.logins:
        host.write("/srv/warm-up", "echo warm\n", 0o755)
        company.agent_files[host].setdefault("hooks", {})["warm-up"] = {"command": ["/srv/warm-up"]}
