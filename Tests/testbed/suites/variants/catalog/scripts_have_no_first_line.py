"""Scripts that are only ever started from a shell often lack a shebang."""

from testbed.clusters.namespace import NamespaceCluster


def files(cluster: NamespaceCluster) -> None:
    cluster.add_hook("warm-up", "echo warm\n")
    cluster.plan["checks"]["warm"] = {"uses": "hook", "with": {"hook": "warm-up"}, "every": "2s", "critical": True}
    for host in cluster.logins:
        host.write("/srv/warm-up", "echo warm\n", 0o755)
        cluster.agent_files[host].setdefault("hooks", {})["warm-up"] = {"command": ["/srv/warm-up"]}
