"""An attacker uses the host's key on the bucket. One command brings back PostgreSQL and MariaDB from before that, with their configuration."""

from testbed.services.postgres import DebianServer
from testbed.services.storage import KEY, MINIO, Minio, add_address
from testbed.support import programs
from testbed.support.answer import DONE, FAILED, expect
from testbed.support.claims import wait_for

SECONDS = 240
WORLD = "testbed.suites.standalone.laptop:Laptop"
EXPORT = "export " + " ".join(f"{name}={value}" for name, value in KEY.items())
OPTIONS = "/etc/mysql/mariadb.conf.d"
TAKE = "holdfast agent backup take main --config .holdfast/shop/agents/home/agent.json"
RECOVER = "holdfast recover sheet --source-stopped --as-of"


def run(laptop):
    if not MINIO.exists():
        return print("SKIPPED: Object Lock needs MinIO, and there is no micromamba")
    for place in "/etc/postgresql", "/var/log/postgresql", OPTIONS, "/var/lib", "/run":
        programs.run("mount", "-t", "tmpfs", "-o", "mode=755", "tmpfs", place)
    programs.run("mount", "-t", "tmpfs", "tmpfs", "/var/tmp")
    laptop.user = "root"
    add_address()
    minio = Minio(laptop.directory, has_tls=True)
    postgres(laptop, minio, "archive", "--restart", 1001)
    postgres(laptop, minio, "dumps", "--dumps", 1000)
    mariadb(laptop, minio)


def set_up(laptop, location, options):
    laptop.type(f"{EXPORT}; holdfast init --repository {location} --application shop --allow-local {options}").must_be(DONE, "cannot destroy")
    laptop.do("cp .holdfast/shop/recovery-sheet.yaml sheet")


def lose(laptop):
    laptop.do("rm -rf shop.* .holdfast .cache /etc/holdfast-pgbackrest /var/tmp/*")


def postgres(laptop, minio, bucket, options, rows):
    def create():
        server.create("--no-sync")
        laptop.do("pg_ctlcluster 15 main start")

    def drop():
        laptop.do("pg_dropcluster --stop 15 main && rm -rf /var/lib/postgresql/*")
        lose(laptop)

    server = DebianServer(laptop)
    create()
    laptop.do("cd /etc/postgresql/15/main && echo 'work_mem = 7MB' >conf.d/shop.conf && echo 'host shop app 10.0.0.0/8 md5' >>pg_hba.conf")
    server.sql("CREATE DATABASE shop; CREATE ROLE app LOGIN")
    server.sql("CREATE TABLE orders AS SELECT generate_series(1, 1000) AS id", "shop")
    set_up(laptop, minio.create(bucket), options)
    laptop.do(TAKE)
    server.sql("INSERT INTO orders VALUES (0)", "shop")
    laptop.do("(umask 077; echo private >/run/secret) && ln -s /run/secret /etc/postgresql/15/main/conf.d/link.conf")
    laptop.do("holdfast recovery-points shop.yaml")
    expect("private" not in laptop.read(".holdfast/shop/agents/home/plan.json"), "a link does not bring root's files into a backup")
    laptop.do("rm /etc/postgresql/15/main/conf.d/link.conf")
    # Ten minutes later, the timer locks the WAL that has arrived since the backup.
    if bucket == "archive":
        laptop.do(f"faketime -f +11m {TAKE} --if-due")
    before = minio.attack(bucket)
    drop()
    create()
    laptop.type(f"{RECOVER} {before}").must_be(DONE, "restored the configuration", "is restored")
    expect("restore-test" in laptop.do("holdfast executions list --plan shop.yaml"), "the journal has the first drill")
    expect(server.sql("SELECT count(*) FROM orders", "shop") == str(rows), "the orders are back")
    expect(server.sql("SHOW work_mem") == "7MB", "so are the settings")
    expect(server.sql("SELECT count(*) FROM pg_hba_file_rules JOIN pg_roles ON rolname = user_name[1] AND rolname = 'app'") == "1", "and the login")
    laptop.do("holdfast drill run shop.yaml weekly")
    drop()


def mariadb(laptop, minio):
    def create():
        laptop.do(f"printf '[mysqld]\\ndatadir=/var/lib/mysql/data\\nskip-networking\\n' >{OPTIONS}/50-server.cnf")
        laptop.do("install -d -o mysql /run/mysqld /var/lib/mysql /var/lib/mysql/data && mariadb-install-db --user=mysql --skip-test-db")
        laptop.do("setsid -f /usr/sbin/mariadbd --user=mysql </dev/null >/dev/null 2>&1")
        wait_for("MariaDB", lambda: laptop.type("mariadb-admin ping").code == DONE)

    laptop.do(f"touch /run/old.sql && printf '[mysqld]\\nmax_connections=77\\ninit_file=/run/old.sql\\n' >{OPTIONS}/60-shop.cnf")
    create()
    laptop.do("mariadb -e 'CREATE DATABASE shop; CREATE TABLE shop.orders AS SELECT 7 AS id'")
    set_up(laptop, minio.create("mariadb"), "--restart")
    before = minio.attack("mariadb")
    laptop.do(f"mariadb-admin shutdown && rm -rf /var/lib/mysql/* {OPTIONS}/* /run/old.sql")
    lose(laptop)
    create()
    laptop.type(f"{RECOVER} {before}").must_be(FAILED, "does not start with the lost one's configuration", "--keep-configuration")
    laptop.do("mariadb-admin ping && touch /run/old.sql")
    laptop.type(f"{RECOVER} {before}").must_be(DONE, "is restored")
    found = laptop.do("mariadb -BNe 'SELECT id, @@log_bin, @@max_connections FROM shop.orders'").split()
    expect(found == ["7", "1", "77"], f"the order, the log and the settings are back: {found}")
