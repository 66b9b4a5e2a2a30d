#!/bin/sh
# What postgres.sh and patroni.sh share.

addresses() {
    for host; do
        found=$(getent ahosts "$host" | cut -d ' ' -f 1 | sort -u)
        [ -n "$found" ] || fail "$host has no address on this host: add it to DNS or /etc/hosts, then run this again"
        echo "$found"
    done
}

# The agent closes the port until it has a lease. Where customers are served, it starts only if its --check passes.
try_agent() {
    if ! is_primary || systemctl is-active --quiet holdfast-agent; then return; fi
    said=$(holdfast-agent --check 2>&1) || fail "$(echo "$said" | grep -v ^ok)
the agent was not started, and the database serves as before: repair that, then run this again"
}
