"""The kinds of data on a single server, and the commands that an operator would type for them without Holdfast.

All scripts are Bash. $SIZE is in MB, and 0 stands for 1,000 rows or 10 files.
"""

from dataclasses import dataclass

RESTIC: str = "restic --quiet --repo /var/backups/manual --password-file shop.password"


@dataclass(frozen=True)
class Kind:
    #: Defined for every other script.
    functions: str
    create: str
    #: Of holdfast init.
    options: str
    #: A light write.
    write: str
    #: The work by hand: "backup", "drill" and "restore", which ends with the server taking writes.
    by_hand: dict[str, str]
    #: Reverses a restore by hand.
    tidy: str
    #: What holdfast restore needs to restore one part; empty if it cannot.
    part: str = ""
    #: Lists the backups by hand.
    listing: str = f"{RESTIC} snapshots"


POSTGRES: str = """
D=/var/lib/postgresql/15/main B=/usr/lib/postgresql/15/bin T=/var/lib/postgresql/test
as() { env -C / setpriv --reuid postgres --regid postgres --init-groups "$@"; }
sql() { as psql -XqAt -v ON_ERROR_STOP=1 -c "$1" "${2:-shop}"; }
server() { pg_ctlcluster --skip-systemctl-redirect 15 main "$1"; }
backrest() { as pgbackrest --config=/etc/holdfast-pgbackrest/shop.conf --stanza=shop "$@"; }
promoted() { until [ "$(sql 'SELECT pg_is_in_recovery()')" = f ]; do sleep 0.05; done; }
load() { sql 'CREATE DATABASE manual' postgres; as pg_restore --jobs=$(nproc) --dbname=manual $D.dump; rm $D.dump; }
start_test() { export PGPORT=5433; as $B/pg_ctl -D $T -l $T/log start; }
end_test() { sql 'SELECT count(*) FROM orders' "$1"; as $B/pg_ctl -D $T -m immediate stop; rm -r $T; }
"""
CREATE_POSTGRES: str = """
install -d -o postgres -g postgres /run/postgresql /var/lib/postgresql /var/log/postgresql
pg_createcluster 15 main -o ssl=off; server start; sql 'CREATE DATABASE shop' postgres
sql "CREATE TABLE orders AS SELECT id, md5(id::text) AS note FROM generate_series(1, 1000) id; ALTER TABLE orders ADD PRIMARY KEY (id)"
[ $SIZE = 0 ] || as pgbench --initialize --quiet --scale=$((SIZE / 15 + 1)) shop
sql CHECKPOINT
"""
WRITE_POSTGRES: str = "sql 'UPDATE orders SET note = md5(note) WHERE id <= 300'"
MARIADB: str = """
D=/var/lib/mysql/data
sql() { mariadb -BN -e "$1" "${2:-shop}"; }
start() { setsid -f mariadbd --user=mysql "$@" </dev/null >/dev/null 2>&1; until mariadb-admin ping; do sleep 0.05; done; }
unpack() { mkdir $D.manual; """ + RESTIC + """ dump latest /shop.xb | mbstream -x -C $D.manual
    mariadb-backup --prepare --target-dir=$D.manual; chown -R mysql: $D.manual; }
"""

KINDS: dict[str, Kind] = {
    "pgbackrest": Kind(
        POSTGRES, CREATE_POSTGRES, "--restart", WRITE_POSTGRES,
        {"backup": "backrest backup --type=diff --no-expire-auto",
         "drill": """backrest --pg1-path=$T --process-max=$(nproc) --archive-mode=off restore
            echo 'local all all trust' >$T/pg_hba.conf; : >$T/postgresql.conf; start_test; promoted; end_test shop""",
         "restore": "server stop; mv $D $D.original; backrest --process-max=$(nproc) --archive-mode=off restore; server start; promoted"},
        "server stop; rm -r $D; mv $D.original $D; server start", "--table orders", "backrest info"),
    "pg_dump": Kind(
        POSTGRES, CREATE_POSTGRES, "--dumps", WRITE_POSTGRES,
        {"backup": f"as pg_dump --format=custom --compress=0 shop | {RESTIC} backup --stdin --stdin-filename=shop.dump",
         "drill": f"{RESTIC} dump latest /shop.dump >$D.dump; as $B/initdb --no-sync $T; start_test; load; end_test manual",
         "restore": f"""{RESTIC} dump latest /shop.dump >$D.dump; load; as vacuumdb --analyze-only --jobs=$(nproc) manual
            sql 'ALTER DATABASE shop RENAME TO original; ALTER DATABASE manual RENAME TO shop' postgres"""},
        "sql 'DROP DATABASE shop' postgres; sql 'ALTER DATABASE original RENAME TO shop' postgres", "--table orders"),
    "mariadb": Kind(
        MARIADB, """
        printf '%s\\n' '[mysqld]' datadir=$D innodb_buffer_pool_size=1G >/etc/mysql/mariadb.conf.d/60-bench.cnf
        install -d -o mysql /run/mysqld $D; mariadb-install-db --user=mysql --skip-test-db; start
        sql 'CREATE DATABASE shop' mysql
        sql "CREATE TABLE orders (id int PRIMARY KEY, customer int, note varchar(600), KEY (customer));
            SET unique_checks = 0, foreign_key_checks = 0;
            INSERT orders SELECT seq, seq * 7919 % 100003, CONCAT(md5(seq), repeat(md5(seq % 1000), 12))
            FROM seq_1_to_$((SIZE * 2000 + 1000))"
        """, "--restart", "sql 'UPDATE orders SET customer = customer + 1 WHERE id <= 300'",
        {"backup": f"mariadb-backup --user=root --backup --stream=xbstream | {RESTIC} backup --stdin --stdin-filename=shop.xb",
         "drill": """unpack; export MYSQL_UNIX_PORT=$D.manual/socket
            mariadb-admin() { command mariadb-admin -S $MYSQL_UNIX_PORT "$@"; }
            start --datadir=$D.manual --socket=$MYSQL_UNIX_PORT --pid-file=$D.manual/pid --skip-networking --skip-log-bin
            mariadb -S $MYSQL_UNIX_PORT -e 'SELECT count(*) FROM orders' shop; kill -KILL "$(cat $D.manual/pid)"; rm -r $D.manual""",
         "restore": "unpack; sync; mariadb-admin shutdown; mv $D $D.original; mv $D.manual $D; start"},
        "mariadb-admin shutdown; rm -r $D; mv $D.original $D; start"),
    "files": Kind(
        "D=/srv/uploads\n", """
        mkdir -p $D/{0..99}; head -c 500K /dev/urandom | split -d -b 50K - $D/0/file
        for n in {1..99}; do head -c $((SIZE * 10))K /dev/urandom | split -a 4 -b 50K - $D/$n/file; done
        """, "--files $D", "head -c 50K /dev/urandom >$D/0/file00",
        {"backup": f"{RESTIC} backup $D",
         "drill": f"{RESTIC} restore latest --target $D.manual; rm -r $D.manual",
         "restore": f"{RESTIC} restore latest --target $D.manual; sync; mv $D $D.original; mv $D.manual$D $D"},
        "rm -r $D $D.manual; mv $D.original $D", "--file $D/0/file00"),
}
