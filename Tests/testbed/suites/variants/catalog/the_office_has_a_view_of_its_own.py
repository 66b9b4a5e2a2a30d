"""Name servers in companies answer the inside in another way than customers."""

from testbed.clusters.namespace import Company
from testbed.services.bind import ZONE


def hosts(company: Company) -> None:
    inside = company.controller.address
    records = ["$TTL 5", "@ SOA ns1 root 1 1 1 1 1", "@ NS ns1", *company.names.records, ""]
    company.names.host.write("/var/lib/bind/office", "\n".join(records))
    office = f'match-clients {{ !key holdfast; {inside}; }}; zone "{ZONE}" {{ type primary; file "office"; }};'
    company.names.zones = f'view "office" {{ {office} }}; view "public" {{ {{zone}} }};'
