#!/bin/sh
# The steps of holdfast rotate-secret, after maintenance.sh, check-configuration.sh and mark.sh.

# describe_secret FILE: prints KEY VALUE lines, if the host has the file. Standard input has the new secret.
describe_secret() {
    [ -f "$1" ] || return 0
    stat -L -c 'access %a %U:%G' "$1"
    if grep -qsF "$1" controller.yaml; then echo 'restart yes'; fi
    if cmp -s "$1" -; then return; fi
    if grep -qsF /etc/holdfast-pgbackrest/ agent.yaml; then echo 'archives yes'; fi
    echo "digest $(sha256sum <"$1")"
    for other in *."$1"; do if cmp -s "$1" "$other"; then echo "copy $other"; fi; done
}

# replace_secret FILE: with standard input.
replace_secret() { rewrite "$1" cat; }

# The same, but a secret with which the controller would not start is taken back.
replace_controller_secret() {
    before=$(base64 "$1")
    replace_secret "$1"
    if ! (check_configuration holdfast-controller /etc/holdfast/controller.yaml); then
        echo "$before" | rewrite "$1" base64 -d
        fail "this host keeps its old $1"
    fi
}

# ask_server DSN-FILE SQL
ask_server() {
    use_server "$1" || fail "/etc/holdfast/$1 does not name the Unix socket of PostgreSQL"
    sql "$2"
}

# set_password DSN-FILE PASSWORD
set_password() {
    [ ! -e "$1" ] || echo "s/password=[^[:space:]]*/password=$2/" | rewrite "$1" sed -f - "$1"
}

# update_mark FILE PASSWORD: after ask_server.
# shellcheck disable=SC2034 # mark reads these variables.
update_mark() {
    rejoin_password=$2
    data=$(sql 'SHOW data_directory')
    programs=$(sql "SELECT setting FROM pg_config WHERE name = 'BINDIR'")
    mark >"$1"
}
