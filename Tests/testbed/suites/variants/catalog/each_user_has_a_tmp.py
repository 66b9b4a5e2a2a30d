"""With libpam-tmpdir, root's temporary directory is inaccessible to other users."""

from testbed.clusters.namespace import NamespaceCluster


def files(cluster: NamespaceCluster) -> None:
    for host in cluster.agents:
        host.do("install -d -m 700 /srv/tmp-of-root")
        host.set_variables(TMPDIR="/srv/tmp-of-root", TMP="/srv/tmp-of-root")
