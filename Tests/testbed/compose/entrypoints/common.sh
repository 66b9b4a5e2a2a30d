# shellcheck shell=bash
# What the entrypoints share.
set -eo pipefail

fail() { echo "error: $*" >&2; exit 1; }

# Sets each variable from the file that NAME_FILE names.
read_secrets() {
    local name file
    for name; do
        file=${name}_FILE
        [ -n "${!file}" ] || continue
        [ -z "${!name}" ] || fail "both $name and $file are set (but are exclusive)"
        [ -r "${!file}" ] || fail "cannot read ${!file}"
        export "$name=$(<"${!file}")"
        unset "$file"
    done
}

# become USER DIRECTORY ARGUMENT...: as root, gives the directory to the user, and runs the entrypoint again as that user.
become() {
    mkdir -p "$2"
    [ $UID = 0 ] || return 0
    find "$2" ! -user "$1" -exec chown -h "$1:$1" {} +
    HOME=$(grep "^$1:" /etc/passwd | cut -d: -f6) exec /usr/bin/setpriv --reuid "$1" --regid "$1" --clear-groups "$0" "${@:3}"
}

# Runs the init scripts. The arguments are the client that reads SQL.
run_init_scripts() {
    local file
    for file in /docker-entrypoint-initdb.d/*; do
        # shellcheck disable=SC1090
        case $file in
            *.sh) if [ -x "$file" ]; then "$file"; else . "$file"; fi ;;
            *.sql) "$@" <"$file" ;;
            *.sql.gz) gunzip -c "$file" | "$@" ;;
        esac
    done
}
