"""Name servers in companies answer the inside in another way than customers."""

from company import Company


def hosts(company: Company) -> None:
    company.names.zones = 'view "office" { match-clients { !key holdfast; 192.0.2.200; }; }; view "public" { {zone} };'
