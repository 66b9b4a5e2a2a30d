"""Runs the real programs on this machine, for tests, benchmarks and the demo. The entry scripts are in deploy.

From the bottom: support, hosts, clients, services, clusters; then suites, bench and demo. A layer imports only those before it.
"""
