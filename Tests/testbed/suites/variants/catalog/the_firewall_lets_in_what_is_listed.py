"""Most servers have a default-deny host firewall."""

from testbed.clusters.namespace import NamespaceCluster

ABOUT = "firewall"


def hosts(cluster: NamespaceCluster) -> None:
    for host in cluster.agents:
        host.write("/etc/nftables.conf", f"""flush ruleset
            table inet filter {{ chain input {{
                type filter hook input priority 0; policy drop;
                ct state established,related accept; iif lo accept; meta l4proto {{ icmp, ipv6-icmp }} accept;
                th dport {{ 53, 80, 443, 7420, 7428, {cluster.servers.port} }} accept;
            }}; }}\n""")
        host.serve("nftables", "/usr/sbin/nft -f /etc/nftables.conf", "oneshot")
