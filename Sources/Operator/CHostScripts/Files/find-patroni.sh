#!/bin/sh
# Asks a host about its Patroni, for holdfast init and deploy. It changes nothing.

# find_patroni PORT: prints the member as JSON, or null; then the ports of the poolers and load balancers here.
find_patroni() {
    if ! command -v holdfast-agent >/dev/null; then
        echo "holdfast-agent is not installed: install its package on every host"
        exit 1
    fi
    holdfast-agent patroni describe --port "$1"
    listeners=$(ss -Htlnp)
    echo "$listeners" | awk '/\("(pgbouncer|pgcat|pgdog|odyssey|pgpool|haproxy)",/ { sub(/.*:/, "", $4); print $4 }'
}
