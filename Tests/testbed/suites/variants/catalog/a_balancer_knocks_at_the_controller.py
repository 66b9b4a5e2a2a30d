"""Load balancers and monitors connect to a port, send an HTTP request or nothing, and hold the connection."""

from testbed.clusters.namespace import NamespaceCluster

KNOCKING = """
import socket, sys, time
held = []
while True:
    try:
        held = [*held[-20:], socket.create_connection((sys.argv[1], 7420), 1)]
        held[-1].send(b"GET / HTTP/1.0\\r\\n\\r\\n" * (time.monotonic_ns() % 2))
    except OSError:
        pass
    time.sleep(0.2)
"""


def after_apply(cluster: NamespaceCluster) -> None:
    monitor = cluster.west.hosts[1]
    monitor.write("/srv/knock.py", KNOCKING)
    monitor.serve("knock", f"/usr/bin/python3 /srv/knock.py {cluster.controller.address}")
