"""With a resolver in each data centre, the main site's is listed first (kubernetes/kubernetes#56903)."""

from testbed.clusters.namespace import NamespaceCluster
from testbed.services.bind import ZONE

ABOUT = "names resolver"


def outline(cluster: NamespaceCluster) -> None:
    cluster.name_hosts()


def servers(cluster: NamespaceCluster) -> None:
    first, primary = cluster.east.hosts[1], cluster.names.host.address
    first.write("/etc/bind/named.conf", f"""controls {{ }};
        options {{ directory "/srv"; listen-on-v6 {{ any; }}; dnssec-validation no; allow-query {{ any; }}; }};
        zone "{ZONE}" {{ type forward; forward only; forwarders {{ {primary}; }}; }};\n""")
    first.serve("named", "/usr/bin/named -g -n 1")
    for host in cluster.hosts:
        host.write("/etc/resolv.conf", f"nameserver {first.address}\nnameserver {primary}\n")
