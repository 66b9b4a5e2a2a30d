#!/bin/sh
# The steps of holdfast change-address, after maintenance.sh and archives.sh.

# The previous address tells a second run from a mistyped address.
remember_address() { echo "$1" >previous-address; }

show_addresses() {
    cat host
    cat previous-address 2>/dev/null || true
}

# check_host OLD: with both addresses it would still connect from the old one, which pg_hba.conf is about to forget.
check_host() {
    if ip -o address | grep -qF " $1/"; then fail "this host still has the address $1: remove it first"; fi
    for login in *.dsn; do if use_server "$login"; then sql 'SELECT 1' >/dev/null; fi; done
}

readdress() { if grep -qsF "$old" "$1"; then rewrite "$1" sed -E "$substitutions" "$1"; fi; }

# update_files OLD NEW SED-SCRIPT
update_files() {
    old=$1 new=$2 substitutions=$3
    for file in host agent.yaml controller.yaml etcd.env *.dsn *.url $(cluster_archives); do readdress "$file"; done
    for login in *.dsn; do
        use_server "$login" || continue
        files=$(sql "SELECT current_setting('hba_file') UNION SELECT sourcefile FROM pg_file_settings
            UNION SELECT current_setting('data_directory') || name FROM unnest('{/holdfast-rules.conf,/holdfast-settings.conf}'::text[]) name")
        echo "$files" | while read -r file; do readdress "$file"; done
        sql 'SELECT pg_reload_conf()' >/dev/null
        if sql 'SHOW listen_addresses' | grep -qwF "$old"; then fail "restart PostgreSQL, so that it listens on $new"; fi
    done
}

etcd_client() {
    # shellcheck source=/dev/null
    . ./etcd.env
    etcdctl --cacert "$ETCD_TRUSTED_CA_FILE" --cert "$ETCD_CERT_FILE" --key "$ETCD_KEY_FILE" --endpoints "$ETCD_ADVERTISE_CLIENT_URLS" "$@"
}

# move_member NAME PEER-URL
move_member() {
    list=$(etcd_client member list)
    etcd_client member update "$(echo "$list" | grep -F ", $1, " | cut -d , -f 1)" --peer-urls "$2"
}

# The link leads to a directory that the controller can write, so root must not follow it.
unlink_etcd_certificate() {
    rm -f etcd.crt
    install -m 644 /dev/null etcd.crt
}
