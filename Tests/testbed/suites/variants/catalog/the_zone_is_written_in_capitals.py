"""Zones that came from Windows have names in capitals, and a time to live of an hour."""

from testbed.clusters.namespace import Company

ABOUT = "record"


def hosts(company: Company) -> None:
    company.names.records = [one.replace("shop IN", "SHOP 3600 IN") for one in company.names.records]
