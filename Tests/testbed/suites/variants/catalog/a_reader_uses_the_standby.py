"""Reports run on the standby, and may hold up its replay for as long as they take."""

from testbed.clusters.namespace import Company

ABOUT = "timeouts reader"


def servers(company: Company) -> None:
    company.servers.set(max_standby_streaming_delay=-1)


def afternoon(company: Company) -> None:
    company.servers.begin_session(company.servers.away, "BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT count(*) FROM orders;")
    company.servers.sql(company.servers.home, "UPDATE orders SET note = note; VACUUM orders;", "shop")
