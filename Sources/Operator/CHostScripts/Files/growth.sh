#!/bin/sh
# The steps of holdfast add-monitoring and add-standby.

set -e

# adopt_state DIRECTORY: gives a new agent what the standalone runs know of their backups and restored copies.
adopt_state() {
    state=/var/lib/holdfast/agent
    if [ ! -d "$1/restores" ] || [ -e "$state/restores" ]; then return; fi
    install -d -m 700 "$state"
    rm -rf "$state/restores.new"
    cp -a "$1/restores" "$state/restores.new"
    mv "$state/restores.new" "$state/restores"
}

# describe_server DATA: prints the version, the name and the port of the PostgreSQL that runs there.
describe_server() {
    name=$(pg_lsclusters --no-header 2>/dev/null | awk -v data="$1" '$6 == data { print $2 }')
    echo "$(cat "$1/PG_VERSION") ${name:-main} $(sed -n 4p "$1/postmaster.pid")"
}

# show_file FILE: prints its mode and owner, and then its contents as base64; nothing if it is no file.
show_file() {
    cd /etc/holdfast
    [ -f "$1" ] || return 0
    stat -L -c '%a %U:%G' "$1"
    base64 "$1"
}

# list_backups NAME: with the agent.yaml on standard input.
list_backups() {
    probe=$(mktemp /etc/holdfast/probe.XXXXXX.yaml)
    trap 'rm -f "$probe"' EXIT
    cat >"$probe"
    holdfast-agent backup list "$1" --config "$probe"
}
