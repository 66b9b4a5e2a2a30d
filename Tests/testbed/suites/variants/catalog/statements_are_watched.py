"""Tuned servers preload extensions, and send log messages to every session."""

from testbed.clusters.namespace import NamespaceCluster


def servers(cluster: NamespaceCluster) -> None:
    cluster.servers.set(shared_preload_libraries="pg_stat_statements,auto_explain", client_min_messages="log", log_duration="on",
                        log_line_prefix="", log_error_verbosity="verbose")
