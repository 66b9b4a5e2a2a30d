#!/bin/bash
# mysql-servers SETTING SOCKET DEFAULTS-FILE DATA USER COPY WORK DATABASE FUNCTION [ARGUMENT...]
#
# Runs the programs of MariaDB or MySQL on production, and on a private server whose data directory is COPY.
# Each line of a result begins with "=" and has tab-separated fields. DEFAULTS-FILE and DATABASE may be empty.
# shellcheck disable=SC2016 # Backticks quote SQL names.
set -euo pipefail
shopt -s inherit_errexit nullglob
export LC_ALL=C PATH=$PATH:/usr/sbin:/usr/libexec
unset MYSQL_PWD
umask 077
setting=$1 socket=$2 defaults=$3 data=$4 user=$5 copy=$6 work=$7 database=$8
shift 8

if command -v mariadbd >/dev/null; then
    server=mariadbd client=mariadb dumper=mariadb-dump replication='ALL SLAVES' administrator=$(id -un)
    dictionary=innodb_sys_tables converter=mariadb-tzinfo-to-sql
    # Without grant tables, MariaDB does not fill information_schema.events.
    events='(SELECT db AS event_schema, name AS event_name FROM mysql.event) e'
else
    server=mysqld client=mysql dumper=mysqldump replication=REPLICA administrator=root events=information_schema.events
    dictionary=innodb_tables converter=mysql_tzinfo_to_sql
fi
# System databases, and those in which a switch keeps tables.
internal="'^(mysql|sys|information_schema|performance_schema|#mysql50#.*|holdfast_[0-9a-f]+_(original|copy))$'"
wide_character_sets="'utf8mb4', 'utf16', 'utf16le', 'utf32'"

fail() { echo "$*" >&2; exit 1; }
literal() { echo "CONVERT(x'$(printf %s "$1" | od -An -v -tx1 | tr -d ' \n')' USING utf8mb4)"; }
# An SQL expression for the value of another as an identifier.
quoted() { printf 'CONCAT("`", REPLACE(%s, "`", "``"), "`")' "$1"; }
name=\`${database//\`/\`\`}\`
own="CAST($(literal "$database") AS BINARY)"

# connect production|copy PROGRAM [ARGUMENT...]
connect() {
    local login=(--no-defaults "--user=$administrator") path=$work/run/socket
    if [ "$1" = production ]; then
        path=$socket
        [ -z "$defaults" ] || login=("--defaults-file=$defaults")
    fi
    "$2" "${login[@]}" --host=localhost --protocol=socket --socket="$path" --default-character-set=utf8mb4 \
        --max-allowed-packet=1G "${@:3}"
}

# Binary mode disables client commands such as `system`.
session() {
    connect "$1" "$client" --binary-mode --batch --skip-column-names --comments --local-infile=0 --skip-force \
        --skip-reconnect --connect-timeout=10 \
        --init-command="SET sql_mode = '', autocommit = 1, lock_wait_timeout = 30, sql_select_limit = ~0" "${@:2}"
}

sql() { session "$1" "${@:3}" <<<"$2"; }

dump() {
    local options=(--hex-blob --quick --skip-lock-tables --skip-add-locks --skip-force) versioned
    versioned=$(sql "$1" "SELECT 1 FROM information_schema.tables WHERE table_type = 'SYSTEM VERSIONED' LIMIT 1")
    if [[ -n $versioned && $("$dumper" --no-defaults --help) == *--dump-history* ]]; then options+=(--dump-history); fi
    [ $server = mariadbd ] || options+=(--set-gtid-purged=OFF)
    connect "$1" "$dumper" "${options[@]}" "${@:2}"
}

require_programs() {
    for program in $server $client $dumper my_print_defaults; do
        command -v "$program" >/dev/null || fail "there is no program $program; install the MariaDB or MySQL server"
    done
}

# Production

# Prints "up", "down", or why the server refuses the login. It fails if the socket leads to another server.
state() {
    local answer
    if answer=$(sql production 'SELECT @@datadir' --raw 2>&1); then
        answer=${answer##*$'\n'}
        [ "$answer" -ef "$data" ] ||
            fail "the server at $socket has its data in $answer, not in $data; correct $setting.socket or $setting.data"
        answer=up
    elif [[ $answer =~ ERROR\ 20(02|13) ]]; then
        answer=down
    fi
    printf '=\t%s\n' "${answer//$'\n'/ }"
}

require_production() {
    local found
    found=$(state | cut -f 2)
    [ "$found" != down ] || fail "no server answers at $socket; start it, or set $setting.socket"
    [ "$found" = up ] || fail "cannot log in at $socket: $found; put an administrator's login into $setting.defaults_file"
}

replication_sources() {
    require_production
    sql production "SHOW $replication STATUS" | sed 's/.*/=\treplica/'
}

version() { sql production "SELECT '=', SUBSTRING_INDEX(@@version, '.', 2)"; }

# configured ARGUMENT...: prints the name and last value of each option that my_print_defaults finds.
configured() {
    my_print_defaults "$@" | awk -F = '
        sub(/^--(loose[-_])?/, "") { key = $1; gsub(/-/, "_", key); values[key] = NF > 1 ? substr($0, length($1) + 2) : "ON" }
        END { for (key in values) print key "\t" values[key] }'
}

# Prints production's settings. If it cannot be asked, they come from the host's option files, if those are for DATA.
variables() {
    local groups=(--mysqld) found directory
    if [ "$(state 2>&1)" = $'=\tup' ]; then
        sql production 'SHOW GLOBAL VARIABLES'
        return
    fi
    [ $server = mariadbd ] || groups=(mysqld server)
    found=$(configured "${groups[@]}")
    directory=$(sed -n 's/^datadir\t//p' <<<"$found")
    [ "$(realpath -m "${directory:-/var/lib/mysql}")" != "$data" ] || echo "$found"
}

# The command line can cancel neither the server's row limit nor options such as ignore-table.
require_complete_dumps() {
    local limit
    limit=$(sql production 'SELECT @@GLOBAL.sql_select_limit FROM DUAL WHERE @@GLOBAL.sql_select_limit < ~0')
    [ -z "$limit" ] ||
        fail "sql_select_limit would cut each dumped table off after $limit rows; remove it from the server's options, and run SET GLOBAL sql_select_limit = DEFAULT"
    [ -n "$defaults" ] || return 0
    configured "--defaults-file=$defaults" mysqldump mariadb-dump | while read -r option _; do
        case $option in
            user | password | host | port | socket | protocol | ssl* | quick | quote_names | max_allowed_packet | default_character_set) ;;
            *) fail "$defaults sets $option for $dumper, which may change its dumps; give $setting.defaults_file a file with only the login" ;;
        esac
    done
}

table_names() {
    sql production "SELECT CONCAT(table_schema, '.', table_name) FROM information_schema.tables WHERE table_schema NOT RLIKE $internal" | sort
}

# A table keeps its ID when it is renamed. Names with "#sql" belong to an ALTER TABLE in progress.
table_ids() { sql production "SELECT table_id, name FROM information_schema.$dictionary WHERE name NOT LIKE '%#sql%'"; }

# A snapshot does not cover an instant ALTER TABLE: the dump would have the new columns, without their values.
table_versions() {
    sql production "SELECT CONCAT(table_schema, '.', table_name), create_time FROM information_schema.tables
        WHERE engine = 'InnoDB' AND table_schema NOT RLIKE $internal"
}

# Only InnoDB has snapshots. Other engines need a lock, which blocks all writes.
take() {
    local consistency before ids versions changed options=(--all-databases --routines --events --triggers)
    require_production
    # Without these, a dump silently omits what the login cannot see.
    require_privileges production SELECT TRIGGER EVENT 'SHOW VIEW'
    require_complete_dumps
    [ $server != mariadbd ] || options+=('--ignore-database=#mysql50#lost+found')
    before=$(table_names)
    ids=$(table_ids)
    versions=$(table_versions)
    consistency=$(sql production "SELECT IF(count(*), '--lock-all-tables', '--single-transaction')
        FROM information_schema.tables WHERE engine <> 'InnoDB' AND table_schema NOT RLIKE $internal")
    dump production "${options[@]}" "$consistency"
    [ "$consistency" = --single-transaction ] || return 0
    # A snapshot does not cover the list of tables, so one that moves between databases may be dumped in neither.
    # Only creating or only dropping tables is harmless.
    changed=$(table_names | comm -3 - <(printf %s "$before") | awk '/^\t/ { gone = 1; next } { new = $0 } END { if (gone) print new }')
    # If two tables swap names, one may be dumped twice.
    [ -n "$changed" ] ||
        changed=$({ echo "$ids"; table_ids; } | awk -F '\t' '$1 in name && name[$1] != $2 { new = $2 } { name[$1] = $2 } END { print new }')
    [ -z "$changed" ] || fail "$changed may have been renamed during the dump, which may be incomplete; take the backup again"
    changed=$({ echo "$versions"; table_versions; } | sort -u | cut -f 1 | uniq -d | tail -n 1)
    [ -z "$changed" ] || fail "$changed was altered during the dump, which may lack its data; take the backup again"
}

# resolved PATH [OPTION]: the server's paths are relative to its data directory.
resolved() { if [[ $1 == /* ]]; then realpath -m "$@"; else realpath -m "$data/$1" "${@:2}"; fi; }
is_below_data() { [[ $(resolved "$1") == "$data"/* || $(resolved "$1" --no-symlinks) == "$data"/* ]]; }

# State that would stay behind if the data directory were exchanged, and files that the server would then miss.
directory_obstacles() {
    variables | while read -r variable value; do
        problem="needs a path in $data that the copy lacks"
        case $variable in
            wsrep_on) problem='is a Galera node'; [[ ${value^^} =~ ^(OFF|FALSE|0)$ ]] ;;
            innodb_data_file_path) problem="has state outside $data"; [[ $value != */* ]] ;;
            innodb_data_home_dir | innodb_log_group_home_dir | innodb_undo_directory | aria_log_dir_path)
                problem="has state outside $data"; [ "$(resolved "$value")" = "$data" ] ;;
            # MySQL generates these three in each data directory.
            ssl_ca | ssl_cert | ssl_key) [[ $server == mysqld && $value =~ ^(ca|server-cert|server-key)\.pem$ ]] || ! is_below_data "$value" ;;
            ssl_capath | ssl_crl | ssl_crlpath | file_key_management_filename | keyring_file_data | init_file | tmpdir)
                ! is_below_data "$value" ;;
            file_key_management_filekey) [[ $value != FILE:* ]] || ! is_below_data "${value#FILE:}" ;;
            # The server creates these files, but not their directories.
            log_bin | log_bin_basename | log_bin_index | relay_log | relay_log_index | log_error | pid_file | socket)
                ! is_below_data "$(dirname -- "$value")" ;;
        esac || printf '=\t%s\n' "with $variable = $value, the server $problem"
    done
}

# The copy

# After a reboot, the process ID may belong to another program.
copy_is_running() { [ -s "$work/pid" ] && grep -qszxF -- "--datadir=$copy" "/proc/$(cat "$work/pid")/cmdline"; }

# In its own session, so that it outlives the step. It must not inherit the agent's protection from the OOM killer,
# or the repository's credentials.
start_copy() {
    local options
    if ! copy_is_running; then
        [ -d "$copy/mysql" ] || fail "the copy is no longer at $copy; restore again"
        mapfile -t options <"$work/options"
        (
            echo $BASHPID >"$work/pid"
            echo 500 >/proc/self/oom_score_adj || true
            exec env -i "PATH=$PATH" ${TZ:+"TZ=$TZ"} ${LD_LIBRARY_PATH:+"LD_LIBRARY_PATH=$LD_LIBRARY_PATH"} \
                setsid $server --no-defaults "${options[@]}" --socket="$work/run/socket" --pid-file="$work/run/pid" \
                --skip-networking --skip-slave-start --skip-log-bin --event-scheduler=OFF --skip-symbolic-links \
                --loose-mysqlx=OFF --secure-file-priv="$work/run" --max-allowed-packet=1G --innodb-flush-log-at-trx-commit=0
        ) </dev/null >"$work/log" 2>&1 &
    fi
    until sql copy 'DO 0' 2>"$work/error"; do
        grep -q 'ERROR 20' "$work/error" || fail "the copy: $(cat "$work/error")"
        sleep 0.1
        copy_is_running || [ -n "$(jobs -r)" ] || fail "the server on the copy did not start: $(tail "$work/log")"
    done
}

stop_copy() {
    if copy_is_running; then kill "-$1" "$(cat "$work/pid")" || true; fi
    while copy_is_running; do sleep 0.05; done
}

# The settings that decide what a load writes: the file layout, full-text indexes and generated columns.
inherited='lower_case_table_names|innodb_(page_size|data_file_path|strict_mode|file_per_table|default_row_format)'
inherited+='|ft_(min|max)_word_len|innodb_ft_((min|max)_token_size|enable_stopword)|ngram_token_size'
inherited+='|(character_set|collation)_server|div_precision_increment|default_week_format|lc_time_names|aria_block_size'

# create_copy [SERVER-OPTION...]
create_copy() {
    local options install=(mariadb-install-db --no-defaults --skip-test-db --skip-name-resolve)
    [ $server = mariadbd ] || install=(mysqld --no-defaults --initialize-insecure)
    install -d -m 711 "$work"
    install -d -m 700 -o "$user" -g "$(id -g "$user")" "$copy" "$work/run"
    {
        variables | sed -En "s,^($inherited)\t([^/]*)$,--&,p; s,^ft_stopword_file\t(/|$),--&,p" | tr '\t' = | sort
        printf '%s\n' "$@" "--user=$user" "--datadir=$copy" "--tmpdir=$work/run"
    } >"$work/options"
    mapfile -t options <"$work/options"
    "${install[@]}" "${options[@]}" >"$work/log" 2>&1 || fail "${install[0]}: $(grep -i error "$work/log" || tail "$work/log")"
    start_copy
}

# DATABASE may be set for either kind of copy.
is_whole_server() { grep -qxe --skip-grant-tables "$work/options"; }
# A condition for the tables that a switch replaces.
switched_tables() { if is_whole_server; then echo "table_schema NOT RLIKE $internal"; else echo "table_schema = $own"; fi; }

# Prints a finding for each setting that the copy cannot inherit. A single database is loaded by production itself.
missing_settings() {
    is_whole_server || return 0
    variables | while read -r variable value; do
        case $variable in
            innodb_encrypt_tables | aria_encrypt_tables)
                problem='the restored tables are not encrypted' remedy="add the key plugin and $variable to $setting.server_options"
                [[ ${value^^} =~ ^(OFF|FALSE|0)$ || ! $(sql copy "SELECT @@$variable") =~ ^(OFF|0)$ ]] ;;
            innodb_ft_server_stopword_table | innodb_ft_user_stopword_table)
                problem='the restored FULLTEXT indexes use the default stopwords' remedy='rebuild them after a switch'; [ -z "$value" ] ;;
        esac || printf '=\t%s\t%s\t%s\t%s\n' setting-differs "$variable" "production sets $variable, but $problem" "$remedy"
    done
}

# Prints a finding (code, subject, evidence, remedy) for each table or column that a dump does not restore exactly.
inexact_data() {
    local scope omitted engines
    scope=$(switched_tables)
    local table="CONCAT(table_schema, '.', table_name)" column="CONCAT(table_schema, '.', table_name, '.', column_name)"
    local first='ORDER BY 3 LIMIT 1000'
    omitted="SELECT '=', 'rows-omitted', $table, CONCAT('dumps omit the rows of the ', engine, ' table ', $table), 'back it up separately'
        FROM information_schema.tables WHERE $scope AND engine IN ('FEDERATED', 'CONNECT', 'SPIDER', 'S3') $first"
    missing_settings
    [ ! -e "$work/no-time-zones" ] || printf '=\t%s\t%s\t%s\t%s\n' values-altered CONVERT_TZ \
        'generated columns that use CONVERT_TZ may be NULL' 'install tzdata, and restore again'
    # The copy substitutes InnoDB for an engine whose plugin it lacks.
    if [ "$(state 2>&1)" = $'=\tup' ]; then
        engines=$(sql copy "SELECT GROUP_CONCAT(QUOTE(engine)) FROM information_schema.engines WHERE support <> 'NO'")
        sql production "$omitted; SELECT DISTINCT '=', 'setting-differs', engine, CONCAT(engine, ' tables are restored as InnoDB'),
            CONCAT('add --plugin-load-add for that engine to ', $(literal "$setting.server_options"))
            FROM information_schema.tables WHERE $scope AND engine NOT IN ($engines)"
    else
        sql copy "$omitted"
    fi
    # The server prints a FLOAT without a declared scale with six significant digits, but stores about seven.
    # In a table's definition, it prints "?" for a character that utf8mb3 lacks.
    sql copy "SELECT '=', 'rows-omitted', $table, CONCAT('the MEMORY table ', $table, ' can lose its rows in a restore'), 'InnoDB keeps them'
            FROM information_schema.tables WHERE $scope AND engine = 'MEMORY' $first;
        SELECT '=', 'values-altered', $column, CONCAT('dumps round the FLOAT column ', $column, ' to six digits'), 'DOUBLE is exact'
            FROM information_schema.columns WHERE $scope AND data_type = 'float' AND numeric_scale IS NULL $first;
        SELECT '=', 'values-altered', $column, CONCAT('dumps lose ENUM, SET and default values with emoji, and ', $column, ' may have some'),
                'use VARCHAR, without such a default'
            FROM information_schema.columns WHERE $scope
                AND character_set_name IN ($wide_character_sets) AND CONCAT_WS('', column_type, column_default) LIKE '%?%' $first;
        SELECT DISTINCT '=', 'values-altered', $column, CONCAT('the generated column ', $column, ' is recomputed in UTC'),
                'derive it from a DATETIME'
            FROM information_schema.columns LEFT JOIN (SELECT DISTINCT table_schema, table_name, column_name AS source
                FROM information_schema.columns WHERE data_type = 'timestamp') t USING (table_schema, table_name)
            WHERE $scope AND generation_expression <> ''
                AND (generation_expression RLIKE 'unix_?time' OR INSTR(generation_expression, $(quoted source))) $first"
}

# The client would print a failed statement, with its data.
errors_of() { "$@" 2>&1 >/dev/null | sed -n '/^ERROR/p'; }
# MariaDB cannot load a locked table whose default uses a sequence (error 1100). Stored programs stay as they are.
without_locks() { sed '/^DELIMITER ;;/,/^DELIMITER ;$/!s/^LOCK TABLES `.*` WRITE;$//'; }
# A dump sets its own SQL mode, in which a stored date such as February 31 would become zero.
with_invalid_dates() { sed -E "1,40s/^(..!40101 SET @OLD_SQL_MODE=@@SQL_MODE, SQL_MODE=')/\\1ALLOW_INVALID_DATES,/"; }
# Events and generated columns can name a time zone before the dump has brought its time zone tables. Loading the host's
# takes seconds, so the dump waits for that only at the first such line.
with_time_zones() {
    local zone='([A-RT-Za-z]|S[^Y])' # Neither an offset nor SYSTEM.
    local named="^  \`.* GENERATED ALWAYS AS .*convert_tz\(.*,('$zone|[^'])|^..!50003 SET time_zone += '$zone"
    local import='touch "$work/names-time-zones"
        $converter /usr/share/zoneinfo | $client --no-defaults --user="$administrator" --socket="$work/run/socket" mysql'
    import=$import converter=$converter client=$client administrator=$administrator work=$work sed -E "
        0,/^USE \`mysql\`;/{0,/$named/{/$named/"'e bash -o pipefail -c "$import" >/dev/null 2>&1 </dev/null || touch "$work/no-time-zones"
        }}'
}
# A dump turns strict mode off, so a value that its column does not accept causes only a warning.
recording_truncations() {
    "$@" --show-warnings | awk -F "'" '/^Warning \(Code 1265\)/ && !seen[$2]++ { print $2 }' >"$work/truncated"
}
# load FILTER READER [CLIENT-OPTION...]
load() {
    bash -o pipefail -c "$2" | without_locks | with_invalid_dates | with_time_zones | "$1" |
        errors_of recording_truncations session copy "${@:3}"
}

# Prints the columns whose values the load has dropped. In other ENUM columns, the warning is about values that were
# already empty in production.
truncated_columns() {
    [ -s "$work/truncated" ] || return 0
    start_copy
    sql copy "SELECT '=', CONCAT_WS('.', table_schema, table_name, column_name) FROM information_schema.columns
        WHERE column_type LIKE '%?%' AND character_set_name IN ($wide_character_sets) AND $(switched_tables)
            AND FIND_IN_SET(column_name, CAST($(literal "$(paste -sd , "$work/truncated")") AS BINARY)) ORDER BY 2"
}

# Creating a view on another view needs that view's definer (error 1449). A dump of a server has the accounts before the views.
view_start='^\/\*!50001 CREATE ALGORITHM=[A-Z]* \*\/'
with_accounts() { sed "0,/$view_start/s//FLUSH PRIVILEGES; &/"; }
placeholder() { echo "CREATE USER IF NOT EXISTS $1 ACCOUNT LOCK; GRANT SELECT, EXECUTE ON *.* TO $1;"; }

# Creates the definer of each view and function ahead of it.
with_placeholders() {
    local definer='DEFINER=([`"][^`"]*[`"]@[`"][^`"]*[`"]) (SQL SECURITY|FUNCTION) '
    sed -E "/$view_start|^DELIMITER ;;/{N; s/.*\\n(..!50013|CREATE) $definer/$(placeholder '\2')\\n&/}"
}

# load_server READER VERSION
load_server() {
    # The dump does not say which tables were created without it.
    sql copy 'SET GLOBAL innodb_strict_mode = OFF'
    load with_accounts "$1"
    stop_copy TERM
    # The dump's passwords are unknown. Only the server's user and root can reach the socket.
    echo --skip-grant-tables >>"$work/options"
    start_copy
    if [[ $server == mariadbd && -n $2 && $(sql copy 'SELECT @@version') != "$2".* ]]; then
        TMPDIR=$work mariadb-upgrade --no-defaults --protocol=socket --socket="$work/run/socket" --user=root --force \
            --upgrade-system-tables
        # That has enabled the grant tables.
        stop_copy TERM
        start_copy
    fi
    # Debian's package upgrades read the version of the data from these.
    for flag in "$data"/debian-*.flag; do install -T -m 644 /dev/null "$copy/${flag##*/}"; done
    # MySQL keeps its certificates and SET PERSIST in the data directory. If it is down, these files may be the cause.
    if [[ $server == mysqld && $(state 2>&1) == $'=\tup' ]]; then
        for file in "$data"/*.pem "$data/mysqld-auto.cnf"; do
            [ ! -e "$file" ] || cp -aT --remove-destination "$file" "$copy/${file##*/}"
        done
    fi
    [ ! -d "$data" ] || chmod --reference="$data" "$copy"
}

definers() {
    start_copy
    sql copy "SELECT definer FROM information_schema.views WHERE table_schema = $own
        UNION SELECT definer FROM information_schema.routines WHERE routine_schema = $own
        UNION SELECT definer FROM information_schema.triggers WHERE trigger_schema = $own
        UNION SELECT definer FROM information_schema.events WHERE event_schema = $own" --raw | sed 's/^/=\t/'
}

# load_database READER [--database=NAME], with that option unless the dump creates the database.
load_database() {
    local account
    [ $# = 1 ] || sql copy "CREATE DATABASE $name"
    load with_placeholders "$@"
    # A view works only if its definer exists. These placeholders never reach production.
    definers | cut -f 2 | sed 's/`/``/g' | while IFS= read -r definer; do
        account="\`${definer%@*}\`@\`${definer##*@}\`"
        sql copy "$(placeholder "$account")"
    done
    # For require_switchable, which also runs while the copy is stopped. The rehearsal reports a dump that fails.
    unloggable_function copy >"$work/unloggable"
    dump_tables copy "table_type <> 'VIEW'" | tr -c '\n' x | wc -L >"$work/longest-row" || true
    sql copy 'FLUSH TABLES; FLUSH ENGINE LOGS'
}

connection() { printf '=\t%s\n' $client --no-defaults --user "$administrator" --socket "$work/run/socket" ${database:+"$database"}; }

# The query is sent as data, and only a single SELECT is valid in parentheses.
verify() {
    local value
    value=$(sql copy "SET SESSION TRANSACTION READ ONLY; SET sql_select_limit = 1; SET @query = $(literal "(${1%;}"$'\n)');
        PREPARE query FROM @query; EXECUTE query" --database="${database:-mysql}" | sed -n '1s/\t.*//;1p')
    [[ ! $value =~ ^(NULL|0(\.0*)?)?$ ]] || fail "it returns ${value:-nothing}"
}

# Comparison

reach() { if [ "$1" = copy ]; then start_copy; else require_production; fi; }

# Prints the kind, database and name of each object. For a table, its rows and creation time follow.
profile() {
    local counts
    reach "$1"
    counts=$(sql "$1" "SELECT CONCAT('SELECT ''='', ''table'', ', QUOTE(table_schema), ', ', QUOTE(table_name), ', ',
            IF(engine IN ('InnoDB', 'MyISAM', 'Aria'), CONCAT('(SELECT count(*) FROM (SELECT 1 FROM ',
                $(quoted table_schema), '.', $(quoted table_name), ' LIMIT 10000) t)'), 'NULL'),
            ', ', QUOTE(UNIX_TIMESTAMP(create_time)), ';')
        FROM information_schema.tables WHERE table_type <> 'VIEW' AND table_schema NOT RLIKE $internal" --raw)
    sql "$1" "$counts
        SELECT '=', 'view', table_schema, table_name FROM information_schema.views WHERE table_schema NOT RLIKE $internal;
        SELECT '=', 'routine', routine_schema, routine_name FROM information_schema.routines WHERE routine_schema NOT RLIKE $internal;
        SELECT '=', 'trigger', trigger_schema, trigger_name FROM information_schema.triggers WHERE trigger_schema NOT RLIKE $internal;
        SELECT '=', 'event', event_schema, event_name FROM $events WHERE event_schema NOT RLIKE $internal"
}

accounts() {
    reach "$1"
    sql "$1" "SELECT '=', CONCAT(user, '@', host), SHA2(CONCAT(HEX(plugin), HEX(authentication_string)), 256) FROM mysql.user"
}

databases() {
    reach "$1"
    sql "$1" "SELECT DISTINCT '=', table_schema FROM information_schema.tables WHERE table_schema NOT RLIKE $internal"
}

# The switch of one database, while the server runs
#
# Each side, "original" and "copy", keeps its tables in the database PREFIX_SIDE while it is not in production. One
# RENAME TABLE exchanges them, and moves a marker table to the side that is now in production. Views, triggers, routines
# and events cannot be renamed: KEPT/SIDE.sql has them, and exists unless all of them are in production.
#
# The functions that call open_switch take the arguments SERVER PREFIX KEPT. A drill passes the copy as the server.

open_switch() {
    target=$1 prefix=$2 kept=$3 marker=$2_in_production
    reach "$target"
}

# A killed attempt's last statement may still be running. Only the right server has the database.
change() { { echo "DO GET_LOCK('$prefix', 86400); USE ${prefix}_original;"; cat; } | session "$target" "$@"; }

# save FILE COMMAND...
save() {
    "${@:2}" >"$kept/new"
    sync "$kept/new"
    mv "$kept/new" "$kept/$1"
    sync "$kept" "$kept/.."
}

# dump_tables SERVER CONDITION
dump_tables() {
    local list tables
    list=$(sql "$1" "SELECT table_name FROM information_schema.tables WHERE table_schema = $own AND $2" --raw)
    mapfile -t tables <<<"$list"
    [ -z "$list" ] || dump "$1" --skip-triggers -- "$database" "${tables[@]}" | with_invalid_dates
}

# A view whose table is gone has no columns, and can be neither dumped nor created.
dump_objects() {
    dump "$1" --no-data --no-create-info --skip-triggers --routines -- "$database"
    dump_tables "$1" "table_type = 'VIEW' AND CAST(table_name AS BINARY) IN
        (SELECT table_name FROM information_schema.columns WHERE table_schema = $own)"
    dump "$1" --no-data --no-create-info --triggers --events -- "$database"
}

# Dropping a routine revokes its grants, and loading one may change the database's collation.
dump_settings() {
    echo "ALTER DATABASE $name COLLATE $(collation "$target"); USE mysql;"
    dump "$target" --no-create-info --skip-triggers --insert-ignore --where="db = $own" mysql procs_priv
    echo 'FLUSH PRIVILEGES;'
}

collation() { sql "$1" "SELECT default_collation_name FROM information_schema.schemata WHERE schema_name = $own"; }

drop_objects() {
    local drops
    drops=$(change --raw <<<"
        SELECT CONCAT('DROP EVENT IF EXISTS ', $(quoted event_name), ';') FROM information_schema.events WHERE event_schema = $own;
        SELECT CONCAT('DROP VIEW ', $(quoted table_name), ';') FROM information_schema.views WHERE table_schema = $own;
        SELECT CONCAT('DROP TRIGGER ', $(quoted trigger_name), ';') FROM information_schema.triggers WHERE trigger_schema = $own;
        SELECT CONCAT(IF(routine_type LIKE 'PACKAGE%', 'SET sql_mode = ORACLE; ', ''), 'DROP ', routine_type, ' IF EXISTS ',
            $(quoted routine_name), ';') FROM information_schema.routines WHERE routine_schema = $own") || return
    change <<<"USE $name; $drops"
}

load_objects() { { echo "USE $name;"; cat "$kept/$1.sql" "$kept/settings.sql"; } | change "${@:2}"; }

# clear_objects SIDE: if a lock prevents a drop, this recreates the objects that are already gone.
clear_objects() {
    if drop_objects; then return; fi
    load_objects "$1" --force --init-command="SET sql_mode = '', autocommit = 1, lock_wait_timeout = 1" &>/dev/null || true
    fail "the views and stored programs of $database could not be replaced, and some may be missing; stop its clients, then switch again or undo"
}

install_objects() {
    [ -e "$kept/$1.sql" ] || return 0
    clear_objects "$1"
    load_objects "$1"
    rm "$kept/$1.sql"
    sync "$kept"
}

side_query() { echo "SELECT SUBSTRING_INDEX(table_schema, '_', -1) FROM information_schema.tables WHERE table_name = '$marker'"; }
active_side() { side_query | change; }

# A foreign key would follow the table that it refers to.
require_independence() {
    local other
    other=$(sql "$1" "SELECT CONCAT(constraint_schema, '.', table_name) FROM information_schema.referential_constraints
        WHERE unique_constraint_schema = $own AND constraint_schema <> $own AND constraint_schema NOT RLIKE $internal LIMIT 1")
    [ -z "$other" ] || fail "$other has a foreign key into $database; drop it, or restore a dump of the whole server"
}

require_administrator() {
    local privileges=(SELECT INSERT CREATE DROP ALTER RELOAD SUPER EVENT TRIGGER {CREATE,SHOW}' VIEW' {CREATE,ALTER}' ROUTINE')
    [ $server != mariadbd ] || privileges+=('SET USER')
    require_privileges "$1" "${privileges[@]}"
}

# require_privileges production|copy PRIVILEGE...
require_privileges() {
    local grants
    grants=$(sql "$1" 'SHOW GRANTS' | sed -n 's/^GRANT \(.*\) ON \*\.\* TO .*/, \1,/p')
    for privilege in "${@:2}"; do
        [[ $grants == *', ALL PRIVILEGES,'* || $grants == *", $privilege,"* ]] ||
            fail "the login lacks the privilege $privilege; grant it ALL ON *.*, or change $setting.defaults_file"
    done
}

# A server with a binary log refuses to create such a function (error 1418).
unloggable_function() {
    sql "$1" "SELECT routine_name FROM information_schema.routines WHERE routine_schema = $own AND routine_type = 'FUNCTION'
        AND is_deterministic = 'NO' AND sql_data_access IN ('CONTAINS SQL', 'MODIFIES SQL DATA') LIMIT 1"
}

# What a rehearsal on the copy's server cannot show.
require_switchable() {
    local limits is_strict packet routine needed=0
    require_administrator production
    require_complete_dumps
    require_independence production
    limits=$(sql production 'SELECT @@log_bin AND NOT @@log_bin_trust_function_creators, @@global.max_allowed_packet')
    read -r is_strict packet <<<"$limits"
    if [ "$is_strict" = 1 ]; then
        # An undo recreates production's own functions.
        routine=$(unloggable_function production)
        [ ! -s "$work/unloggable" ] || routine=$(<"$work/unloggable")
        [ -z "$routine" ] ||
            fail "with a binary log, production refuses to create the function $database.$routine; set log_bin_trust_function_creators = 1"
    fi
    if [ -e "$work/names-time-zones" ] && [ -z "$(sql production 'SELECT 1 FROM mysql.time_zone_name LIMIT 1')" ]; then
        fail "$database uses time zones, which production lacks; run $converter /usr/share/zoneinfo | $client mysql"
    fi
    # The margin is for the rest of the INSERT statement.
    [ ! -s "$work/longest-row" ] || needed=$((($(<"$work/longest-row") / 1024 + 64) * 1024))
    [ "$needed" -le "$packet" ] || fail "a row of $database is too large for production; raise max_allowed_packet from $packet to $needed"
}

# sequences SERVER PARTS CONDITION: prints a statement for each.
sequences() {
    sql "$1" "SELECT CONCAT($2) FROM (SELECT CONCAT($(quoted table_schema), '.', $(quoted table_name)) AS path
        FROM information_schema.tables WHERE table_schema = $own AND table_type = 'SEQUENCE' AND $3) s" --raw
}

# Loads the copy's tables beside the original.
stage() {
    open_switch "$@"
    [ ! -e "$kept/staged" ] || return 0
    local used
    used=$(sql "$target" "SELECT 1 FROM information_schema.schemata WHERE schema_name = '${prefix}_original'")
    [ -z "$used" ] || [ -d "$kept" ] || fail "$kept is missing, although this switch has begun; put it back"
    require_independence "$target"
    start_copy
    mkdir -p "$kept"
    save copy.sql dump_objects copy
    sql "$target" "CREATE DATABASE IF NOT EXISTS ${prefix}_original"
    change <<<"CREATE TABLE IF NOT EXISTS $marker (id int PRIMARY KEY); DROP DATABASE IF EXISTS ${prefix}_copy;
        CREATE DATABASE ${prefix}_copy COLLATE $(collation copy); CREATE DATABASE IF NOT EXISTS $name COLLATE $(collation copy)"
    # A column's default names its sequence with the database, and production may have lost that sequence.
    sequences copy "'CREATE SEQUENCE IF NOT EXISTS ', path, ' COMMENT ''$prefix'';'" true | change
    { echo "USE ${prefix}_copy;"; dump_tables copy "table_type <> 'VIEW'"; echo 'FLUSH LOCAL ENGINE LOGS;'; } | errors_of change
    sequences "$target" "'DROP SEQUENCE ', path, ';'" "table_comment = '$prefix'" | change
    save staged true
}

# moves FROM TO, as SQL expressions: the clauses that rename all tables.
moves() {
    change --raw <<<"SELECT CONCAT($(quoted table_schema), '.', $(quoted table_name), ' TO ', $(quoted "$2"), '.', $(quoted table_name), ',')
        FROM information_schema.tables WHERE table_schema = $1 AND table_type <> 'VIEW'"
}

# activate SERVER PREFIX KEPT SIDE
activate() {
    local active renames
    open_switch "$@"
    if [ ! -e "$kept/staged" ]; then
        [ "$(active_side 2>/dev/null)" != copy ] || fail "$kept is missing, with the original's views and routines; put it back"
        return
    fi
    active=$(active_side) || active=
    [ -n "$active" ] || fail "the server at $socket has no table $marker, so it is not the one on which this switch began"
    require_administrator "$target"
    if [ "$active" != "$4" ]; then
        require_independence "$target"
        change <<<"CREATE DATABASE IF NOT EXISTS $name"
        if [ ! -e "$kept/$active.sql" ]; then
            save "$active-views.txt" sql "$target" "SELECT * FROM information_schema.views WHERE table_schema = $own"
            save settings.sql dump_settings
            save "$active.sql" dump_objects "$target"
        fi
        renames=$(moves "$own" "'${prefix}_$active'"; moves "'${prefix}_$4'" "$own")
        clear_objects "$active"
        change <<<"RENAME TABLE $renames ${prefix}_$active.$marker TO ${prefix}_$4.$marker" || true
        active=$(active_side)
    fi
    install_objects "$active"
    [ "$active" = "$4" ] || fail "the tables of $database could not be exchanged; stop its clients, and try again"
}

require_settled() {
    local active
    open_switch "$@"
    active=$(side_query | session "$target")
    [ ! -e "$kept/$active.sql" ] ||
        fail "$database may lack views or stored programs that only $kept/$active.sql has; switch again or undo first"
}

drop_kept() {
    require_settled "$@"
    sql "$target" "DROP DATABASE IF EXISTS ${prefix}_copy; DROP DATABASE IF EXISTS ${prefix}_original"
}

"$@"
