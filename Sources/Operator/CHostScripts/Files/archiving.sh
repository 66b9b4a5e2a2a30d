#!/bin/sh
# Follows find-database.sh: what `holdfast init` needs to archive WAL with pgBackRest. Each function takes the data directory first.
: "${as_owner=}" "${owner=}" "${data=}" "${login=}" "${port=}" "${socket=}"

# shellcheck disable=SC2046 # These are names of variables.
unset $(env | grep -o '^PGBACKREST_[A-Z0-9_]*' || true)

describe_server() {
    locate_postgres "$1"
    fact port "$port"
    fact socket "$socket"
    fact home "$(getent passwd "$owner" | cut -d: -f6)"
    if program=$(command -v pgbackrest); then
        fact program "$program"
        fact version "$($as_owner "$program" version)"
    fi
    if mountpoint -q "$data/"; then fact mounted yes; fi
}

# Takes statements, and optionally the connection string's setting for another database.
sql() {
    locate_postgres "$1"
    login="$login ${3-}"
    printf 'SET search_path = pg_catalog, pg_temp; %s\n' "$2" | superuser
}

# Takes variables as NAME=VALUE, which may be secret, and then a command.
run_as_owner() {
    locate_postgres "$1"
    shift
    while case $1 in PGBACKREST_*=*) true ;; *) false ;; esac; do
        export "${1?}"
        shift
    done
    $as_owner "$@" </dev/null
}

# Takes a directory, and the name of one in it that the owner gets. restic keeps its own files there private.
create_repository() {
    locate_postgres "$1"
    if [ ! -e "$2/$3" ]; then
        (umask 066 && mkdir -p "$2") || true
        if [ -O "$2" ] && [ ! -L "$2" ] && { [ -d "$2/snapshots" ] || [ -z "$(ls -A "$2")" ]; }; then chmod o+x "$2"; fi
        $as_owner mkdir -m 700 "$2/$3" 2>/dev/null || { mkdir -m 700 "$2/$3" && chown -h "$owner:" "$2/$3"; }
    fi
    $as_owner test -w "$2/$3" || { rmdir "$2/$3" 2>/dev/null; refuse "$owner cannot write to $2/$3"; }
}

# Takes a directory of root, the name of a file in it, and its text. Only the owner can read it.
install_configuration() {
    locate_postgres "$1"
    install -d -m 755 "$2"
    (umask 277 && printf %s "$4" >"$2/$3.new")
    chown "$owner" "$2/$3.new"
    sync "$2/$3.new"
    mv "$2/$3.new" "$2/$3"
    sync "$2"
}
