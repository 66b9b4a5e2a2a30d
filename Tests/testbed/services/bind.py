"""The zone's primary, a BIND as the guide sets it up (deploy/guide/integrations/dns.md). It is the resolver of all hosts too."""

from testbed.hosts.sites import SiteHost

ZONE, NAME = "example.com", "shop.example.com"
KEY_FILE = "/etc/bind/holdfast.key"
CONFIGURATION = """
include "{key_file}";
options {{ directory "/var/lib/bind"; listen-on-v6 {{ any; }}; recursion no; dnssec-validation no; notify no; }};
controls {{ }};
{zones}
"""


class NameServer:
    """The attributes are for variants to change before it starts."""

    def __init__(self, host: SiteHost) -> None:
        self.host = host
        self.records: list[str] = []
        self.algorithm = "hmac-sha256"
        self.policy = "allow-update { key holdfast; };"
        #: What stands around the zone ({zone}) in named.conf.
        self.zones = "{zone}"

    def add(self, name: str, address: str) -> None:
        self.records.append(f"{name} IN {record_type(address)} {address}")

    def make_key(self) -> str:
        self.host.write(KEY_FILE, key := self.host.do(f"tsig-keygen -a {self.algorithm} holdfast"))
        return key

    def start(self) -> None:
        head = ["$TTL 5", "@ IN SOA ns1 hostmaster 1 3600 600 86400 5", "@ IN NS ns1"]
        self.host.write(f"/var/lib/bind/{ZONE}", "\n".join([*head, *self.records, ""]))
        zone = f'zone "{ZONE}" {{ type primary; file "{ZONE}"; {self.policy} }};'
        text = CONFIGURATION.format(key_file=KEY_FILE, zones=self.zones.replace("{zone}", zone))
        self.host.write("/etc/bind/named.conf", text)
        self.host.do("systemctl enable named && systemctl start named")
        self.host.do(f"until dig +short +tries=1 +time=1 @127.0.0.1 {ZONE} SOA | grep -q hostmaster; do sleep 0.05; done")

    def update(self, change: str) -> None:
        self.host.do(f"nsupdate -k {KEY_FILE}", f"server localhost\nupdate {change}\nsend\n")


def record_type(address: str) -> str:
    return "AAAA" if ":" in address else "A"
