"""Kubernetes, NixOS and Vault Agent install files as symlinks."""

from testbed.clusters.namespace import NamespaceCluster


def files(cluster: NamespaceCluster) -> None:
    for host in cluster.agents:
        cluster.save_agent_files(host)
        host.do("cd /etc/holdfast && mkdir ..data && for file in *; do mv $file ..data && ln -s ..data/$file .; done")
