"""A password from a generator has quotes, blanks, backslashes and dollars."""

from testbed.clusters.namespace import Company

ABOUT = "logins"


def outline(company: Company) -> None:
    company.servers.password = "a'b \"c\\d $e:%f=#ü"
