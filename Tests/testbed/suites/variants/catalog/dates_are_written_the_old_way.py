"""Applications ported from Oracle or Informix set nonstandard formats for dates, intervals and strings."""

from testbed.clusters.namespace import NamespaceCluster


def servers(cluster: NamespaceCluster) -> None:
    cluster.servers.set(datestyle="SQL, DMY", intervalstyle="sql_standard", bytea_output="escape", extra_float_digits=-3,
                        backslash_quote="off", quote_all_identifiers="on")
