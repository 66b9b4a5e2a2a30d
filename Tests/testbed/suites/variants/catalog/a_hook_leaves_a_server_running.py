"""Deployment scripts start a server in the background, and print arbitrary output (ansible/ansible#80863)."""

from testbed.clusters.namespace import NamespaceCluster


def files(cluster: NamespaceCluster) -> None:
    cluster.add_hook("start", "#!/bin/sh\nprintf 'M\\374nchen \\033[32mok\\033[0m\\n'\nseq 20000\nsleep 600 &\n")
