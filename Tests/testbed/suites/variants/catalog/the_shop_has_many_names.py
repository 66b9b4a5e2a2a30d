"""A shop has a name for each country and brand, too many for one packet (kubernetes-sigs/external-dns#3837)."""

from testbed.clusters.namespace import Company

ABOUT = "record policy"


def files(company: Company) -> None:
    group = company.plan["dns"]["public"]
    record = group.pop("record")
    group["records"] = [record, *(record | {"name": f"brand-{number}.{record['name']}"} for number in range(60))]
