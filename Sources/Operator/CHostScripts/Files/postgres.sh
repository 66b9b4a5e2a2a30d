#!/bin/sh
# Sets up a PostgreSQL server, after bundle.sh, server.sh and mark.sh. It never deletes data: only an empty server becomes a replica,
# and even its old directory is kept.
: "${root?}" "${folder?}" "${part?}" "${application?}" "${version?}" "${name?}" "${port?}"
: "${role?}" "${here?}" "${other?}" "${agent_hosts?}" "${agent_password?}" "${rejoin_password?}" "${has_server?}"

has_server=yes
prefix=
# From cluster-archiving.sh: a query for the settings that it needs, and a script of sed for agent.yaml.
archive_settings='' backup_filling=''
has_no_data='NOT EXISTS (SELECT FROM pg_database WHERE oid >= 16384) AND NOT EXISTS (SELECT FROM pg_class WHERE oid >= 16384)'
as_postgres() { (cd / && runuser -u postgres -- "$@"); }
setting() { as_postgres "$programs/postgres" -C "$1" -D "$settings"; }
client() { as_postgres "$programs/psql" -XAtqw -v ON_ERROR_STOP=1 -p "$port" -d postgres "$@"; }
sql() { client -h "$socket" -c "$1"; }
as_rejoin() { (export PGHOST="$other" PGUSER=rejoin PGPASSWORD="$rejoin_password" PGCONNECT_TIMEOUT=10 && "$@"); }
ask_other() { as_rejoin client -c "$1"; }

# Debian's layout, which the PostgreSQL project's packages for Debian and Ubuntu have too, or that of its RPM packages.
find_server() {
    if [ -n "$root" ] || ! has_systemd; then fail "PostgreSQL is set up only on the host itself, under systemd"; fi
    programs=/usr/lib/postgresql/$version/bin unit=postgresql@$version-$name settings=/etc/postgresql/$version/$name
    create="pg_createcluster $version $name -p $port"
    if [ -x "/usr/pgsql-$version/bin/postgres" ]; then
        programs=/usr/pgsql-$version/bin unit=postgresql-$version create="/usr/pgsql-$version/bin/postgresql-$version-setup initdb"
    elif /usr/bin/postgres --version 2>/dev/null | grep -qF ") $version."; then
        programs=/usr/bin unit=postgresql create="postgresql-setup --initdb"
    fi
    if [ "$unit" != "postgresql@$version-$name" ]; then
        settings=$(systemctl show --value --property Environment "$unit" | sed -n 's/.*PGDATA=\([^ ]*\).*/\1/p')
    fi
    [ -x "$programs/postgres" ] || fail "PostgreSQL $version is not installed: install it, then run this again"
    if ! [ -e "$settings/postgresql.conf" ]; then
        [ "$role" = standby ] || fail "there is no PostgreSQL $version/$name on this host: name yours with --postgres, or run $create"
        $create >/dev/null
        systemctl enable --quiet --now "$unit"
    fi
    data=$(setting data_directory) hba=$(realpath "$(setting hba_file)") socket=$(setting unix_socket_directories)
    data=${data%/} socket=${socket%%,*}
    [ "$(setting port)" = "$port" ] || fail "PostgreSQL $version/$name has the port $(setting port) here, not $port: name it first with --writes"
    case $data in *[\"\\\|\&]*) fail "$data has a character that this script cannot write: set up this host by hand" ;; esac
    servers=$(addresses "$other")
    # shellcheck disable=SC2086
    agent_addresses=$(addresses $agent_hosts)
    # shellcheck disable=SC2086
    standbys=$(printf '"%s", ' $servers $agent_addresses | sed 's/, $//')
    filling="s|@${prefix}POSTGRES_DATA@|$data|; s|@${prefix}POSTGRES_PROGRAMS@|$programs|; s|@${prefix}POSTGRES_UNIT@|$unit|"
    filling="$filling; s|@${prefix}POSTGRES_SOCKET@|$socket|; s|@${prefix}POSTGRES_STANDBYS@|$standbys|${backup_filling:+; $backup_filling}"
}

rule() { case $3 in *:*) echo "host $1 $2 $3/128 $4" ;; *) echo "host $1 $2 $3/32 $4" ;; esac }

# These hosts pass the fence at any time, so they must not be able to write.
rules() {
    echo '# Holdfast: begin'
    echo 'local all holdfast scram-sha-256'
    for address in $servers; do rule all,replication rejoin "$address" scram-sha-256; done
    for address in $agent_addresses; do rule all holdfast "$address" scram-sha-256; done
    for address in $servers $agent_addresses; do rule all all "$address" reject; done
    echo '# Holdfast: end'
}

own_rules() { sed '/^# Holdfast: begin$/,/^# Holdfast: end$/d' "$1"; }

# The log that is kept lets an old primary be rewound. It takes a quarter of the free disk at most.
missing_settings() {
    kept=$(($(df -Pm "$data/pg_wal/" | awk 'NR == 2 { print $4 }') / 4))
    is_reached=true
    "$programs/pg_isready" -q -h "$here" -p "$port" || is_reached=false
    sql "SELECT name || ' = ' || CASE name WHEN 'listen_addresses' THEN '''*''' WHEN 'wal_log_hints' THEN 'on'
            WHEN 'wal_level' THEN 'replica' WHEN 'max_wal_senders' THEN '10' ELSE '''' || least($kept, 4096) || 'MB''' END
        FROM pg_settings WHERE CASE name WHEN 'listen_addresses' THEN setting <> '*' AND NOT $is_reached
            WHEN 'wal_log_hints' THEN setting = 'off' AND current_setting('data_checksums') = 'off'
            WHEN 'wal_level' THEN setting = 'minimal' WHEN 'max_wal_senders' THEN setting::int < 4
            WHEN 'wal_keep_size' THEN setting = '0' END"
    [ -z "$archive_settings" ] || sql "$archive_settings"
}

needs_restart() { [ -n "$1" ] && echo "$1" | grep -Eqv '^(wal_keep_size|archive_command|archive_timeout|archive_mode TO) '; }

restart_server() {
    systemctl restart "$unit" || true
    until "$programs/pg_isready" -q -h "$socket" -p "$port"; do
        as_postgres "$programs/pg_ctl" -D "$data" status >/dev/null ||
            fail "PostgreSQL does not start: journalctl -u $unit and its own log say why. Start it, then run this again"
        sleep 1
    done
}

# write_rules FILE: ours, then those of the file.
write_rules() {
    [ -e "$hba.before-holdfast" ] || cp -p "$hba" "$hba.before-holdfast"
    cp -p "$hba" "$hba.new"
    rules >"$hba.new"
    own_rules "$1" >>"$hba.new"
    mv "$hba.new" "$hba"
}

adjust() {
    clients=$(sql "SELECT string_agg(DISTINCT usename || ' from ' || host(client_addr), ', ') FROM pg_stat_activity
        WHERE backend_type = 'client backend' AND usename NOT IN ('holdfast', 'rejoin')
        AND host(client_addr) IN ($(echo "$standbys" | tr '"' "'"))")
    [ -z "$clients" ] || fail "nothing was changed: $clients would be locked out. The other server and this region's agents pass" \
        "the fence, so no application may connect from their hosts: move it, or name other hosts for the region"
    changes=$(missing_settings)
    write_rules "$hba"
    echo "$changes" | sed '/^$/d; s/.*/ALTER SYSTEM SET &;/' | client -h "$socket"
    if needs_restart "$changes"; then
        echo "restarting PostgreSQL"
        restart_server
    else
        sql 'SELECT pg_reload_conf()' >/dev/null
    fi
}

prepare_primary() {
    adjust
    client -h "$socket" <<EOF
SET log_statement = none; SET log_min_duration_statement = -1; SET password_encryption = 'scram-sha-256';
SET client_min_messages = warning;
SELECT 'CREATE ROLE ' || name FROM unnest('{holdfast,rejoin}'::text[]) name WHERE to_regrole(name) IS NULL \gexec
ALTER ROLE holdfast LOGIN PASSWORD '$agent_password';
ALTER ROLE rejoin LOGIN REPLICATION PASSWORD '$rejoin_password';
GRANT pg_monitor TO holdfast;
GRANT pg_checkpoint, pg_read_all_stats, pg_read_all_settings TO rejoin;
GRANT EXECUTE ON FUNCTION pg_promote(boolean, integer), pg_hba_file_rules(), pg_show_all_file_settings() TO holdfast;
GRANT EXECUTE ON FUNCTION pg_ls_dir(text, boolean, boolean), pg_stat_file(text, boolean), pg_read_binary_file(text),
    pg_read_binary_file(text, bigint, bigint, boolean) TO rejoin;
GRANT ALTER SYSTEM ON PARAMETER synchronous_standby_names TO rejoin;
GRANT EXECUTE ON FUNCTION pg_reload_conf(), pg_hba_file_rules(), pg_show_all_file_settings() TO rejoin;
EOF
}

# Debian keeps rules and settings outside of the data. In it they reach the standby with the copy.
leave_for_standby() {
    own_rules "$hba" | as_postgres tee "$data/holdfast-rules.conf" >/dev/null
    client -h "$socket" -o "$data/holdfast-settings.conf" <<'EOF'
SELECT name || ' = ''' || replace(replace(setting, '\', '\\'), '''', '''''') || '''' FROM pg_file_settings
WHERE applied AND sourcefile !~ 'postgresql\.auto\.conf$' AND name !~ '_file$|^(data_directory|listen_addresses|port)$'
    AND name !~ '^(unix_socket|ssl|cluster_name|synchronous_standby_names|primary_|recovery_)';
EOF
}

# An application on the database's host moves with it. So each rule for the other server's address gets a twin for this one's.
translate_rules() {
    for own in $(addresses "$here"); do
        sql "SELECT format('%s{p;s,%s\\(/[0-9]*\\|[[:space:]]\\+[0-9a-f.:]*\\),%s,}', line_number, address, '$own'::inet::text)
            FROM pg_hba_file_rules h, unnest(string_to_array('$servers', chr(10))::inet[]) other
            WHERE coalesce(to_json(h) ->> 'file_name', current_setting('hba_file')) = current_setting('hba_file')
                AND CASE WHEN netmask IS NULL THEN false
                WHEN family(address::inet) = family(other) AND family(other) = family('$own'::inet)
                THEN other & netmask::inet = address::inet & netmask::inet
                    AND '$own'::inet & netmask::inet <> address::inet & netmask::inet END" | sort -u | sed -i -f - "$hba"
    done
}

copy_primary() {
    echo "copying the database from $other"
    aside=$data.empty-$(date -u +%Y%m%dT%H%M%SZ) copy=$data.holdfast-copy
    ! mountpoint -q "$data" || fail "$data is a mount point, whose place a copy cannot take: use a directory in it"
    rm -rf "$copy"
    install -d -o postgres -g postgres -m 700 "$copy"
    as_rejoin as_postgres "$programs/pg_basebackup" -w -R -c fast -p "$port" -D "$copy" ||
        fail "the copy has failed, and the server here is as it was: repair that, then run this again"
    # Once promoted, a server whose archive command cannot run would keep all WAL.
    archiving=$(grep -o '/etc/holdfast-pgbackrest/[A-Za-z0-9_.-]*\.conf' "$copy/postgresql.auto.conf" | head -n 1 || true)
    [ -z "$archiving" ] || [ -n "$archive_settings" ] || { [ -e "$archiving" ] && command -v pgbackrest >/dev/null; } ||
        fail "$other archives its WAL: install pgbackrest here, copy $archiving with its owner from there, then run this again"
    echo "listen_addresses = '*'" >>"$copy/postgresql.auto.conf"
    # Once promoted, it would wait for a standby that is gone.
    find "$copy" -maxdepth 1 -name 'postgresql*.conf' -exec sed -i '/^[[:space:]]*synchronous_standby_names/d' {} +
    systemctl stop "$unit"
    mv "$data" "$aside"
    mv "$copy" "$data"
    write_rules "$data/holdfast-rules.conf"
    if [ "${settings%/}" != "$data" ]; then
        { echo "# Holdfast: as on $other"; cat "$data/holdfast-settings.conf"; } >>"$settings/postgresql.conf"
    fi
    restart_server
    translate_rules
    adjust
    echo "PostgreSQL follows $other, with its settings and rules. If the application runs on other hosts, admit those in $hba"
}

show_changes() {
    changes=$(missing_settings)
    echo "PostgreSQL $version/$name is left as it is. For Holdfast it needs"
    echo "- the roles holdfast and rejoin, with new passwords. A standby that logs in as rejoin gets its own with its bundle"
    echo "- these lines at the top of $hba:" && rules | sed 's/^/    /'
    [ -z "$changes" ] || { echo "- these settings:" && echo "$changes" | sed 's/^/    /'; }
    if needs_restart "$changes"; then echo "- one restart"; fi
    echo "- when its agent gets the lease of $application, in each database that has tables: a schema holdfast and a trigger on each table"
}

# The role is only that of the first day: by now the application may have moved, and this host may be a new one.
choose_server() {
    is_standby=$(sql 'SELECT pg_is_in_recovery()') ||
        fail "PostgreSQL does not answer the user postgres at its socket: start it (systemctl start $unit), and allow that in $hba"
    is_empty=$(sql "SELECT $has_no_data")
    other_is_standby=$(ask_other 'SELECT pg_is_in_recovery()' 2>/dev/null) || other_is_standby=unknown
    case $is_standby:$is_empty:$other_is_standby:$role:$part in
        f:?:*:primary:prepare-postgres)
            [ "$is_empty:$other_is_standby" != t:t ] || fail "the data are on $other, and this server is empty: fail over first"
            [ "$other_is_standby" != f ] || fail "$other is the primary now: run this without prepare-postgres"
            prepare_primary
            ;;
        *:prepare-postgres) fail "prepare-postgres is for the primary of the active region" ;;
        t:?:f:*)
            identity='SELECT system_identifier FROM pg_control_system()'
            [ "$(sql "$identity")" = "$(ask_other "$identity")" ] || fail "PostgreSQL here is a standby, but not of $other"
            client -h "$socket" <<EOF
SET log_statement = none; SET log_min_duration_statement = -1;
SELECT format('ALTER SYSTEM SET primary_conninfo = %L', setting || ' password=$rejoin_password') FROM pg_settings
WHERE name = 'primary_conninfo' AND setting ~ '\muser *= *''?rejoin\M' \gexec
EOF
            adjust
            ;;
        f:t:f:*) copy_primary ;;
        f:t:t:*) fail "the data are on $other, and this server is empty: fail over first, then run this again" ;;
        f:?:*:primary:*)
            show_changes
            fail "to make these changes: ssh root@$here sh -s prepare-postgres < BUNDLE"
            ;;
        f:f:*) fail "PostgreSQL here has data of its own, which are never replaced: move them away, or name another host" ;;
        *) fail "$other does not let this host follow it: run its bundle with prepare-postgres first. It said: $(ask_other '' 2>&1)" ;;
    esac
}

is_primary() { [ "$(sql 'SELECT pg_is_in_recovery()' 2>/dev/null)" = f ]; }

set_up_server() {
    find_server
    if [ "$part" = prepare-postgres ] || [ "$(cat "$folder/${prefix}postgres-prepared" 2>/dev/null)" != "$(mark)" ]; then
        choose_server
        leave_for_standby
        mkdir -p "$folder"
        echo "$here" >"$folder/host"
        mark >"$folder/${prefix}postgres-prepared"
    elif is_primary; then
        leave_for_standby
    fi
    if [ "$part" = prepare-postgres ]; then
        echo "PostgreSQL on $here is prepared"
        exit
    fi
}
