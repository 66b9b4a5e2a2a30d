#!/bin/sh
# Prepares the backups of a database host, after bundle.sh and postgres.sh.
: "${folder?}" "${socket?}"

need_restic() {
    case $(restic version 2>/dev/null) in
        '' | 'restic 0.'[0-9].* | 'restic 0.1'[0-3].*) fail "backups need restic 0.14 or newer: install it, then run this again" ;;
    esac
}

need_database() {
    find_server
    databases=$(sql 'SELECT datname FROM pg_database WHERE datallowconn AND NOT datistemplate ORDER BY 1') ||
        fail "PostgreSQL does not answer the user postgres at $socket: start it, then run this again"
    others=$(printf '%s\n' "$databases" | grep -vxF -e "$1" -e postgres | paste -sd ' ' -)
    printf '%s\n' "$databases" | grep -qxF -e "$1" ||
        fail "there is no database $1 to back up${others:+ (found: $others)}: create it, or repeat holdfast init with --database"
    [ -z "$others" ] || echo "these databases will not be backed up: $others" >&2
}

# create_repository LOCATION [VARIABLE=VALUE]...: keeps one that the password opens. Like the agent, it does not use this
# shell's variables. Later repositories get the chunk sizes of the first, so that copies deduplicate.
create_repository() {
    location=$1 password_file=$folder/backup-password.key
    shift
    set -- timeout 60 env -i "PATH=$PATH" "$@" restic --no-cache --repo "$location" --password-file "$password_file"
    if ! opening=$("$@" --no-lock cat config 2>&1); then
        [ -z "${first_location-}" ] || set -- "$@" --copy-chunker-params=true "--from-repo=$first_location" "--from-password-file=$password_file"
        creating=$("$@" init 2>&1) || fail "${opening:-no answer within a minute}
$creating
cannot open or create the repository $location, and PostgreSQL is unchanged: check the storage and this host's access to it,
then run this again. If the repository exists, repeat holdfast init with --password-file"
        echo "created the repository $location"
    fi
    : "${first_location:=$location}"
}
