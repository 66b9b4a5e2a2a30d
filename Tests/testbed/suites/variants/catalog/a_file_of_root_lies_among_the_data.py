"""Who edits as root leaves a copy in the data directory that the server's user cannot read (vmware-archive/pg_rewind#54)."""

from testbed.clusters.namespace import Company


def morning(company: Company) -> None:
    company.servers.home.do(f"cd {company.servers.data} && install -m 600 postgresql.auto.conf postgresql.auto.conf.bak")
