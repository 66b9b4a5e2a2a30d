"""Hardening benchmarks revoke PUBLIC's default privileges."""

from testbed.clusters.namespace import NamespaceCluster


def database(cluster: NamespaceCluster) -> None:
    cluster.servers.sql(cluster.servers.home, """REVOKE ALL ON DATABASE postgres, shop, template1 FROM PUBLIC;
        GRANT CONNECT ON DATABASE postgres TO holdfast, rejoin;
        REVOKE ALL ON SCHEMA public FROM PUBLIC;
        ALTER DEFAULT PRIVILEGES REVOKE EXECUTE ON FUNCTIONS FROM PUBLIC;""")
