#!/bin/sh
# Sets up a member of a running Patroni cluster, after bundle.sh and server.sh. It restarts neither Patroni nor its server.
: "${root?}" "${folder?}" "${part?}" "${prefix?}" "${config?}" "${patroni_user?}" "${programs?}" "${port?}" "${uses_tcp?}"
: "${peers?}" "${sources?}" "${source_port?}" "${agent_password?}" "${has_server?}" "${filling?}"

has_server=yes

# Any member may be elected at any time.
is_primary() { :; }

# It needs the agent's login, which passes the fence unless it uses the Unix socket.
find_server() {
    grep -q "^host='\?/" "$folder/${prefix}database.dsn" || uses_tcp=yes
    # shellcheck disable=SC2086
    standbys=$(addresses $peers)
    standbys=$(echo "$standbys" | sort -u | sed 's/.*/"&"/' | paste -sd , -)
    filling="s|@${prefix}POSTGRES_PROGRAMS@|$programs|; s|@${prefix}POSTGRES_STANDBYS@|$standbys|"
    filling="$filling; s|@${prefix}POSTGRES_LOCAL@|${uses_tcp:+$port}|"
}

set_up_server() {
    [ -z "$root" ] || fail "a Patroni member is set up only on the host itself"
    # shellcheck disable=SC2086
    login=$(echo "$agent_password" | holdfast-agent patroni prepare "$config" --user "$patroni_user" --source-port "$source_port" $sources)
    mkdir -p "$folder"
    put "${prefix}database.dsn" root <<EOF
$login
EOF
    find_server
    touch "$folder/${prefix}postgres-prepared"
    if [ "$part" = prepare-postgres ]; then
        echo "Patroni's cluster is prepared"
        exit
    fi
}
