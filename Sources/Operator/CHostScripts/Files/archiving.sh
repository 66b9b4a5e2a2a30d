#!/bin/sh
# Follows find-database.sh and repository-folder.sh: what `holdfast init` needs to archive WAL with pgBackRest. Most functions take the data directory first.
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

create_repository() {
    locate_postgres "$1"
    create_folder "$2" "$3"
}

# Takes a file and its text.
install_configuration() {
    locate_postgres "$1"
    stage_configuration "$2" "$3"
    mv "$2.new" "$2"
    sync "${2%/*}"
}

# The rest is for `holdfast recover`.
describe_pgbackrest() {
    command -v pgbackrest >/dev/null || refuse "it is not installed"
    fact version "$(pgbackrest version)"
    fact home "$(getent passwd postgres | cut -d: -f6)"
}

# Takes the variables of a repository. Only repo-ls says why its storage is out of reach.
list_stanzas() {
    for variable; do export "${variable?}"; done
    set -- pgbackrest --no-config --io-timeout=15 --log-level-console=off --log-level-stderr=error
    "$@" repo-ls >/dev/null </dev/null
    file=$(mktemp)
    "$@" info --output=json >"$file" </dev/null || { rm "$file"; exit 1; }
    fact file "$file"
}

# Takes the name of an object, and the variables of its repository.
fetch_object() {
    name=$1
    shift
    for variable; do export "${variable?}"; done
    file=$(mktemp)
    # It works out the passphrase only for its own files.
    PGBACKREST_CIPHER_PASS=${PGBACKREST_REPO1_CIPHER_PASS-} pgbackrest --no-config --io-timeout=15 --log-level-console=off \
        repo-get "$name" >"$file" </dev/null || { rm "$file"; exit 1; }
    fact file "$file"
}

# The owner may have had another ID on the old server.
adopt_repository() {
    locate_postgres "$1"
    $as_owner test -w "$2/$3" || chown -hR "$owner:" "$2/$3"
    create_folder "$2" "$3"
}

# Takes the command that stops the server. An empty directory remains, because a link may lead to it.
set_aside() {
    directory=$(realpath "$1")
    shift
    "$@" </dev/null
    place=$(mktemp -d "$directory.empty.XXXXXX")
    mv -T "$directory" "$place"
    install -d -m 700 -o "$(stat -c %u "$place")" -g "$(stat -c %g "$place")" "$directory"
    fact place "$place"
}
