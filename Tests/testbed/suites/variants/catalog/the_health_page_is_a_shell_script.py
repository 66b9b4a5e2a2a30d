"""A health page from xinetd or netcat ends its lines as a shell does, and says no length."""

from testbed.clusters.namespace import Company

ABOUT = "page"


def outline(company: Company) -> None:
    company.shop["page"] = "HTTP/1.0 200 OK\nContent-Type: text/plain\n\nok\n"
