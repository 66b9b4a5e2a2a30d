"""Most shops have a health page that fails without their database."""

import json

from testbed.clusters.namespace import Company

TOLD = "fenced in a standby"
ABOUT = "page"


def outline(company: Company) -> None:
    company.shop["asks_database"] = True


def fix(company: Company) -> None:
    for host in company.servers.hosts:
        host.write("/etc/shop.json", json.dumps(json.loads(host.read("/etc/shop.json")) | {"asks_database": False}))
        with company.stopping_the_shop():
            host.do("systemctl restart shop")
