#!/bin/sh
# Finds the database to back up on this host, and prints its facts as "fact KEY VALUE". A repeated key is a list.

set -eu
export PGCONNECT_TIMEOUT=10
unset PGHOST PGHOSTADDR PGPORT PGUSER PGDATABASE PGSERVICE PGPASSWORD
cd /

refuse() { printf '%s\n' "$*"; exit 1; }
fact() { key=$1; shift; for value; do printf 'fact %s %s\n' "$key" "$value"; done; }

# Sets unit, and succeeds if pid is its main process.
find_unit() {
    unit=$(sed -n 's|^0::/system.slice/\(.*/\)\{0,1\}\([^/]*\.service\)$|\2|p' "/proc/$pid/cgroup" 2>/dev/null || true)
    [ -n "$unit" ] && [ "$(systemctl show --value -p MainPID "$unit")" = "$pid" ]
}

# Takes a data directory or VERSION/CLUSTER.
locate_postgres() {
    data=$1 version='' cluster=''
    clusters=$(pg_lsclusters --no-header 2>/dev/null || true)
    while read -r number name _ _ _ directory _; do
        case $1 in "$number/$name" | "$directory") data=$directory version=$number cluster=$name ;; esac
    done <<END
$clusters
END
    [ -r "$data/postmaster.pid" ] ||
        refuse "PostgreSQL $1 is not running, or you are not root: start it${version:+ with pg_ctlcluster $version $cluster start}, or name another VERSION/CLUSTER or data directory"
    [ "$(cat "$data/PG_VERSION")" -ge 15 ] || refuse "Holdfast needs PostgreSQL 15 or newer"
    owner=$(stat -Lc %U "$data")
    programs=$(sed -E 's, ".*,,; s,/[^/]*$,,' "$data/postmaster.opts")
    port=$(sed -n 4p "$data/postmaster.pid")
    socket=$(sed -n 5p "$data/postmaster.pid")
    login="host='${socket:-localhost}' port=$port dbname=postgres"
    as_owner=''
    [ "$owner" = "$(id -un)" ] || as_owner="runuser -u $owner --"
}

superuser() { $as_owner "$programs/psql" -XqAtw -v ON_ERROR_STOP=1 -d "$login" "$@"; }

postgres() {
    locate_postgres "$1"
    recovering=$(superuser -c 'SELECT pg_is_in_recovery()')
    [ "$recovering" = f ] || refuse "PostgreSQL $1 is a standby; run this on the primary"
    superuser -c "SELECT 'fact database ' || datname FROM pg_database WHERE datallowconn AND NOT datistemplate ORDER BY 1"
    fact engine postgres
    fact data "$data"
    fact programs "$programs"
    fact user "$owner"
    fact login "$login user=$(id -un)"
    # shellcheck disable=SC2086 # as_owner is several words, or none.
    fact client env -C / $as_owner "$programs/psql" -XqAtw -v ON_ERROR_STOP=1 -h "${socket:-localhost}" -p "$port"
    pid=$(sed -n 1p "$data/postmaster.pid")
    # shellcheck disable=SC2086 # as_owner is several words, or none.
    if [ -n "$cluster" ]; then
        for verb in stop start; do fact $verb pg_ctlcluster "$version" "$cluster" $verb; done
    elif find_unit; then
        for verb in stop start; do fact $verb systemctl $verb "$unit"; done
    else
        options=$(sed -E 's/^[^"]*//; s/"-D" "[^"]*" ?//' "$data/postmaster.opts")
        fact stop $as_owner "$programs/pg_ctl" -D "$data" stop
        fact start $as_owner "$programs/pg_ctl" -D "$data" -l "$data/server.log" ${options:+-o "$options"} start
    fi
}

# The only change to the database: a role without a password, with which this user monitors it.
add_monitoring_role() {
    locate_postgres "$1"
    superuser -v role="$(id -un)" <<'END'
SELECT format('CREATE ROLE %I LOGIN IN ROLE pg_monitor', :'role'), format('SELECT %L', 'fact role ' || :'role')
WHERE NOT EXISTS (SELECT FROM pg_roles WHERE rolname = :'role') \gexec
END
    "$programs/psql" -XqAtw -d "$login" -c '' ||
        refuse "allow $(id -un) to log in by peer in pg_hba.conf, or add --dsn-file with the login of a role in pg_monitor"
}

# Takes a connection string and its password. Drills need a local server that is no older than the hosted one.
hosted() {
    command -v psql >/dev/null || refuse "psql is not installed; install PostgreSQL's server package"
    found=$(PGPASSWORD=$2 psql -XqAtw -d "$1" -c "SELECT current_setting('server_version_num')::int / 10000, current_database()")
    version=${found%%|*}
    fact engine hosted
    fact database "${found#*|}"
    [ "$(id -u)" = 0 ] || fact user "$(id -un)"
    for number in $(seq "$version" $((version + 10))); do
        for programs in "/usr/lib/postgresql/$number/bin" "/usr/pgsql-$number/bin" /usr/local/pgsql/bin /usr/bin; do
            case $("$programs/postgres" --version 2>/dev/null) in *") $number."*) fact programs "$programs"; return ;; esac
        done
    done
    refuse "drills need the server programs of PostgreSQL $version on this host; install postgresql-$version"
}

# Takes the other engines that are running. Prints nothing if no server runs.
any_server() {
    running=$(pg_lsclusters --no-header 2>/dev/null | awk '$4 ~ /^online/ { printf "%s--postgres %s/%s", n++ ? " or " : "", $1, $2 }')
    for engine; do running="${running:+$running or }--engine $engine"; done
    case $running in
        *' or '*) refuse "several database servers are running; add $running" ;;
        --engine*) fact other "$1" ;;
        --postgres*) postgres "${running#* }" ;;
    esac
}

need_restic() { command -v restic >/dev/null || refuse "restic is not installed; install version 0.14 or newer"; }
