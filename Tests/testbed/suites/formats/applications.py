"""The applications of the sample `server`: how each is restored on a blank server, and how its data is read afterwards."""

from dataclasses import dataclass

from testbed.suites.formats.sample import samples
from testbed.suites.formats.servers import SampleServers
from testbed.support.answer import DONE

PLANS: str = "/srv/plans"

POSTGRES: str = """
rm -rf /etc/postgresql
install -d -o postgres -g postgres /etc/postgresql /var/lib/postgresql /var/log/postgresql /run/postgresql
pg_createcluster 15 main --port 5432 --start -- --no-sync --wal-segsize=1
runuser -u postgres -- createuser root -g pg_monitor
"""
MARIADB: str = """
install -d -o mysql -g mysql /var/lib/mysql /run/mysqld
mariadb-install-db --user=mysql --skip-test-db --innodb-buffer-pool-size=16M
mariadbd --user=mysql --skip-networking --innodb-buffer-pool-size=16M >/var/log/mariadb.log 2>&1 &
until mariadb-admin --silent ping; do kill -0 $!; sleep 0.1; done
"""
#: Its own archive keeps the times of the WAL, which tell how far a backup can be rolled forward.
PGBACKREST: str = "tar -xf /srv/repositories/ledger.tar.xz -C /srv/repositories && chown -hR postgres: /srv/repositories/ledger"
PSQL: str = "runuser -u postgres -- psql -XAt -F ' ' -v ON_ERROR_STOP=1"


@dataclass(frozen=True)
class Application:
    name: str
    #: Prepares a blank server, as the guide's "Restore on a new server" does.
    set_up: str
    #: Prints the lines of expected.json.
    read: str
    has_docker: bool = False

    def restore(self, to: str) -> str:
        if self.has_docker:
            return f"recover /srv/repositories/{self.name} --password-file {self.name}.password --source-stopped --to {to}"
        return f"run {self.name}.yaml restore --input to={to} --accept-loss 36500d"


SHOP = Application("shop", POSTGRES, f"""
{PSQL} shop -c "SELECT count(*), md5(string_agg(id || item || encode(photo, 'hex'), ',' ORDER BY id)) FROM orders"
{PSQL} shop -c "SELECT tableowner, last_value FROM pg_tables, orders_id_seq WHERE tablename = 'orders'"
cd /srv/shop/uploads
find . -printf '%p %y %m %U:%G %l\\n' | sed 's/ $//' | sort
cat ./*.txt
od -An -tx1 avatars/*
""")
FORUM = Application("forum", MARIADB, """
mariadb -N forum -e "SELECT concat_ws(' ', count(*), md5(group_concat(id, body ORDER BY id))) FROM posts"
mariadb -N forum --user forum -e "SELECT id FROM newest"
""")
LEDGER = Application("ledger", POSTGRES + PGBACKREST, f"""
{PSQL} -c "SELECT count(*), md5(string_agg(id || entry, ',' ORDER BY id)) FROM entries AS entries (id, entry)"
""")
NOTES = Application("notes", "", """
curl --silent --show-error --fail http://127.0.0.1:8080/
stat -c %u:%g /var/lib/docker/volumes/notes_data/_data/note.txt
cat /srv/notes/.env /srv/notes/site/about.txt
""", has_docker=True)


def verify_restores(servers: SampleServers, application: Application, targets: slice = slice(None)) -> None:
    """Restores to each target in expected.json, each time on a blank server, and compares the data."""
    for sample in samples("server"):
        for to, expected in list(sample.answer("expected")[application.name].items())[targets]:
            with servers.open(sample, "/srv", application.has_docker) as server:
                server.do(application.set_up)
                server.holdfast(PLANS, application.restore(to)).must_be(DONE)
                sample.expect(f"{application.name}, restored to {to},", expected, server.do(application.read).splitlines())
                print(f"{sample}: restored to {to}")
