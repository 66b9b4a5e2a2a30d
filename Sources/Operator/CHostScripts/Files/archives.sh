#!/bin/sh
# What the commands that maintain a cluster do about the WAL archiving of cluster-archiving.sh.

# The configuration files of pgBackRest that a bundle has written. Their names have no spaces.
cluster_archives() { grep -ls '^# For the cluster ' /etc/holdfast-pgbackrest/*.conf || true; }

# Without the agents, no WAL would expire. archive_mode lasts until the next restart, and needs a command until then.
stop_archiving() {
    for archive in $(cluster_archives); do
        settings=$(sed -n 's/^pg1-path=//p' "$archive")/postgresql.auto.conf
        (cd / && runuser -u postgres -- grep -qs "^archive_command = .* $archive'" "$settings") || continue
        socket=$(sed -n 's/^pg1-socket-path=//p' "$archive") port=$(sed -n 's/^pg1-port=//p' "$archive")
        (
            cd /
            runuser -u postgres -- psql -XAtqw -v ON_ERROR_STOP=1 -h "$socket" -p "$port" -d postgres \
                -c 'ALTER SYSTEM RESET archive_mode' -c 'ALTER SYSTEM RESET archive_timeout' \
                -c "ALTER SYSTEM SET archive_command = 'true'" -c 'SELECT pg_reload_conf()' >/dev/null 2>&1 ||
                runuser -u postgres -- sed -Ei "/^archive_(mode|timeout) /d; s/^archive_command .*/archive_command = 'true'/" "$settings"
        )
    done
}

# replace_storage_key ID SECRET, after maintenance.sh.
replace_storage_key() {
    export KEY_ID="$1" KEY_SECRET="$2"
    for archive in $(cluster_archives); do
        # shellcheck disable=SC2016 # They are awk's.
        rewrite "$archive" awk -F = '$1 ~ /^repo[0-9]+-s3-key$/ { $0 = $1 "=" ENVIRON["KEY_ID"] }
            $1 ~ /^repo[0-9]+-s3-key-secret$/ { $0 = $1 "=" ENVIRON["KEY_SECRET"] } 1' "$archive"
    done
}
