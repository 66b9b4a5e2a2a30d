#!/bin/sh
# Sets up pgBackRest on a database host, after postgres.sh and repository-folder.sh. The step prepare-postgres chooses between
# that and dumps, and the other host follows the primary's archive_command.
: "${folder?}" "${part?}" "${role?}" "${here?}" "${socket?}" "${data?}" "${prefix?}" "${filling?}" "${changed?}"
: "${stanza?}" "${configuration?}" "${push_script?}" "${archive_timeout?}" "${minimum_minor?}" "${only_database?}"
: "${survey?}" "${unlogged_table?}" "${placeholders?}" "${servers?}" "${archive_settings?}" "${backup_filling?}"

# shellcheck disable=SC2034 # create_folder reads them.
owner=postgres as_owner=as_postgres
method=dumps may_restart=${2-}
push_program=/usr/local/bin/holdfast-pgbackrest-push

configured() { printf '%s\n' "$configuration" | sed -n "s/^$1//p"; }

# With the configuration that is not installed yet.
try_pgbackrest() { as_postgres env -i "PATH=$PATH" timeout 60 pgbackrest "--config=$archive.new" --io-timeout=15 "$@" 2>&1; }

is_ours() { case $1 in *" $archive") ;; *) return 1 ;; esac; }
is_standalone() { case $1 in *--config=/etc/holdfast-pgbackrest/*) ;; *) return 1 ;; esac; }
is_archiving() { is_ours "$1" || is_standalone "$1"; }
is_prepared() { [ "$(cat "$folder/${prefix}postgres-prepared" 2>/dev/null)" = "$(mark)" ]; }

ssh_key() {
    for kind in ed25519 ecdsa rsa; do
        key=$(getent passwd postgres | cut -d : -f 6)/.ssh/id_$kind
        if [ -e "$key" ]; then echo "$key" && return; fi
    done
}

# These three print why this host cannot archive WAL, or nothing.
host_obstacle() {
    minor=$(pgbackrest version 2>/dev/null | sed -n 's/.* 2\.\([0-9]*\).*/\1/p')
    if [ "${minor:-0}" -lt "$minimum_minor" ]; then
        echo "pgBackRest 2.$minimum_minor or newer is not installed (install pgbackrest)"
    elif [ -z "$(ssh_key)" ] && configured repo.-type= | grep -qx sftp; then
        echo "the user postgres has no SSH key (create one, and log in to the storage with it once)"
    fi
}

server_obstacle() {
    facts=$(sql "SET search_path = pg_catalog, pg_temp; $survey") || { echo "the server's settings cannot be read"; return; }
    fact() { printf '%s\n' "$facts" | sed -n "s/^fact $1 //p" | head -n 1; }
    databases="FROM pg_database WHERE datallowconn AND NOT datistemplate"
    if [ -n "$(fact archive_library)" ] || ! printf '%s\n' "$placeholders" | grep -qxF -e "$(fact archive_command)"; then
        echo "the server already has an archive_command or archive_library (remove that setting if nothing needs it)"
    elif [ "$(fact archive_mode)" = always ]; then
        echo "pgBackRest takes no backups with archive_mode = always (set it to on)"
    elif [ -n "$(fact fixed)" ]; then
        echo "ALTER SYSTEM cannot change $(fact fixed) (allow that)"
    elif [ -n "$only_database" ] && sql "SELECT datname $databases" | grep -qvxF -e "$only_database" -e postgres; then
        echo "$only_database is one of several databases (repeat holdfast init without --database, to back up the whole server)"
    elif mountpoint -q "$data/"; then
        echo "$data is a mount point, which a restore cannot replace (move the data into a directory below it)"
    elif [ -n "$(sql "SELECT 1 FROM pg_replication_slots WHERE slot_type = 'logical' UNION SELECT 1 FROM pg_stat_replication
        WHERE coalesce(client_addr <> ALL (string_to_array('$servers', chr(10))::inet[]), true)")" ]; then
        echo "restoring a base backup would cut off this server's other replicas and logical slots"
    elif [ "$(fact archive_mode)" = off ] && ! needs_restart "$(missing_settings)"; then
        if [ "$may_restart" != --restart ]; then
            echo "WAL archiving needs one restart of PostgreSQL (write --restart after prepare-postgres)"
        elif [ -n "$(fact pending)" ]; then
            echo "a restart would also meet an unapplied or invalid setting: $(fact pending) (apply or remove that)"
        fi
    fi
    sql "SELECT datname $databases" | while IFS= read -r database; do
        table=$(PGDATABASE=$database as_postgres "${programs?}/psql" -XAtqw -h "$socket" -p "${port?}" \
            -c "SET search_path = pg_catalog, pg_temp; $unlogged_table") || echo "the database $database cannot be read"
        [ -z "$table" ] || echo "base backups would lack the rows of the unlogged table ${table#fact table } (use ALTER TABLE ... SET LOGGED)"
    done
}

storage_obstacle() {
    for number in 1 2; do
        path=$(configured "repo$number-path=")
        [ -n "$path" ] || continue
        [ -n "$(configured "repo$number-type=")" ] || create_folder "${path%/*}" "${path##*/}" || return 0
        if ! said=$(try_pgbackrest "--repo=$number" repo-ls); then
            echo "pgBackRest cannot use the storage of repo$number: $(echo "${said:-no answer}" | head -n 1) (make it accessible)"
            return
        fi
    done
}

stage_archive() {
    stage_configuration "$archive" "$(printf '%s\n' "$configuration" | sed "$filling; s|@POSTGRES_SSH_KEY@|$(ssh_key)|")
"
}

install_archive() {
    file=$archive
    keep_old
    mv -f "$file.new" "$file"
    mkdir -p "${push_program%/*}"
    printf '%s\n' "$push_script" >"$push_program.new"
    chmod 755 "$push_program.new"
    mv -f "$push_program.new" "$push_program"
    sync "$file" "${file%/*}" "$push_program" "${push_program%/*}"
}

# The server is changed only once the repositories have accepted its stanza.
prepare_archive() {
    obstacle=$(host_obstacle)
    if [ -z "$obstacle" ] && [ "$method" != archiving ]; then obstacle=$(server_obstacle | head -n 1); fi
    if [ -z "$obstacle" ] && [ "$part" = prepare-postgres ]; then
        stage_archive
        obstacle=$(storage_obstacle)
    fi
    if [ -n "$obstacle" ]; then
        rm -f "$archive.new"
        [ "$method" != archiving ] || fail "nothing was changed: this server archives its WAL, but $obstacle"
        echo "backups will be dumps, without point-in-time recovery, because $obstacle." \
            "To change that, correct it, and repeat prepare-postgres before you set up the standby" >&2
        return
    fi
    method=archiving
    [ "$part" = prepare-postgres ] || return 0
    # stanza-create would claim an empty repository for this server before it notices another server's backups in the next.
    system=$(sql 'SELECT system_identifier FROM pg_control_system()')
    said=$(try_pgbackrest "--stanza=$stanza" --output=json info | grep -o '"system-id":[0-9]*' || true)
    if { [ -n "$said" ] && ! printf '%s\n' "$said" | grep -q ":$system\$"; } ||
        ! said=$(try_pgbackrest "--stanza=$stanza" stanza-create); then
        # It is what restores a lost server's backups.
        [ -e "$archive" ] || install_archive
        rm -f "$archive.new"
        fail "${said:-no answer within a minute}
pgbackrest stanza-create failed, and PostgreSQL is unchanged. If the repositories have backups of an earlier cluster, repeat
holdfast init with --password-file, and see \"If both regions are lost\" in restore/cluster-backups.md of the guide"
    fi
    install_archive
    echo "backups will be base backups and WAL of the whole server, in the stanza $stanza"
}

# Sets method to archiving or dumps. A host that is set up keeps its own.
choose_method() {
    find_server
    archive=/etc/holdfast-pgbackrest/$stanza.conf
    archive_command="$push_program $stanza %p $archive"
    if ! grep -qsF "$archive" "$folder/agent.yaml" && grep -qs backup-password.key "$folder/agent.yaml"; then return; fi
    if grep -qsF "$archive" "$folder/agent.yaml" || is_archiving "$(setting archive_command)"; then method=archiving; fi
    if [ "$part" != prepare-postgres ] && { is_prepared || theirs=$(ask_other 'SHOW archive_command' 2>/dev/null); }; then
        if is_archiving "${theirs-}"; then method=archiving; fi
        [ "$method" = archiving ] || return 0
        obstacle=$(host_obstacle)
        [ -z "$obstacle" ] || fail "the primary archives its WAL, but on this host $obstacle. Then run this again"
        stage_archive
        install_archive
    elif [ "$role" != primary ] || ! is_primary; then
        # set_up_server says what comes first.
        method=unknown
    elif [ "$method" = archiving ] || ! is_prepared || [ -z "$(sql "SELECT 1 FROM pg_stat_replication WHERE usename = 'rejoin'")" ]; then
        prepare_archive
    fi
}

choose_backups() {
    choose_method
    backup_filling='s/ # if dumps$//; /^ *# if pgBackRest: /d'
    [ "$method" = archiving ] || return 0
    backup_filling='/ # if dumps$/d; s/^\( *\)# if pgBackRest: /\1/'
    # The archive of a standalone plan continues until adopt_archiving. Where archive_mode is on only until the next restart,
    # it is set with TO, which asks for none.
    archive_settings="SELECT CASE name WHEN 'archive_timeout' THEN name || ' = $archive_timeout'
            WHEN 'archive_command' THEN name || ' = ''$archive_command''' ELSE name || CASE setting WHEN 'off' THEN ' = on' ELSE ' TO on' END END
        FROM pg_settings WHERE CASE name WHEN 'archive_mode' THEN 'off' IN (setting, '$(setting archive_mode)')
            WHEN 'archive_timeout' THEN setting::int NOT BETWEEN 1 AND $archive_timeout
            WHEN 'archive_command' THEN reset_val <> '$archive_command'
                AND (pg_is_in_recovery() OR reset_val !~ '--config=/etc/holdfast-pgbackrest/') END"
}

# Takes the server over from a standalone plan, just before the cluster's first backup.
adopt_archiving() {
    [ "$method" = archiving ] && is_primary || return 0
    earlier=$(setting archive_command)
    is_standalone "$earlier" || return 0
    earlier=${earlier#*--config=/etc/holdfast-pgbackrest/} && earlier=${earlier%%.conf*}
    sql "ALTER SYSTEM SET archive_command = '$archive_command'"
    sql 'SELECT pg_reload_conf()' >/dev/null
    plan=$(sed -n '1s/^# For "\(.*\)\.yaml", in .*/\1/p' "/etc/holdfast-pgbackrest/$earlier.conf" || true)
    echo "the cluster now archives the WAL. The backups of $plan.yaml end here, and stay in the stanza $earlier until you delete them"
    if [ -r "$plan.commands.yaml" ] && ! grep -q '^ *files:' "$plan.commands.yaml"; then
        systemctl disable --quiet --now "holdfast-schedule-$earlier.timer" 2>/dev/null || true
    else
        echo "the timer of that plan may have other backups, and still runs: remove the backup main from the plan" >&2
    fi
}
