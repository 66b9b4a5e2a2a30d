"""A PostgreSQL server as production. The application is the role `app`."""

import fcntl
import os
from pathlib import Path
from typing import Any

from testbed.services.postgres import AS_POSTGRES, NEWER, Unavailable
from testbed.suites.histories.recipe import ZONES, Recipe
from testbed.suites.histories.server import HOME, Server
from testbed.support.answer import Answer

#: The variable that names the directory in which seeds share the results of initdb.
TEMPLATES: str = "HOLDFAST_CLUSTER_TEMPLATES"
CONNECTION: str = f"-h {HOME}/db -U postgres"
PSQL: str = f"psql -XqAt -v ON_ERROR_STOP=1 {CONNECTION}"
INITDB: str = "initdb --no-sync --auth=trust --wal-segsize=1"

# The notes look like parts of a dump, and must stay data.
SCHEMA: str = r"""
CREATE ROLE app LOGIN;
CREATE ROLE migrator LOGIN;
CREATE DATABASE shop OWNER :owner STRATEGY file_copy;
\connect shop :owner
CREATE TABLE orders (id serial PRIMARY KEY, generation int, token text);
CREATE TABLE notes (body text);
INSERT INTO orders (generation, token) SELECT 0, md5(n::text) FROM generate_series(1, 1000) n;
INSERT INTO notes SELECT 'Grüße ' || n FROM generate_series(1, 50) n;
INSERT INTO notes VALUES ('CREATE SCHEMA public;'), (E'a\nCREATE SCHEMA public;\n\\connect other\n'), (E'a\r\nb'), ('\.'), (NULL);
GRANT SELECT, INSERT, UPDATE, DELETE ON orders, notes TO app;
GRANT USAGE ON orders_id_seq TO app;
"""
CHANGE: str = """
BEGIN;
INSERT INTO orders (generation, token) SELECT (SELECT max(generation) + 1 FROM orders), md5(n::text) FROM generate_series(1, 20) n;
UPDATE orders SET token = md5(token) WHERE id % 50 = 0;
DELETE FROM orders WHERE id = (SELECT min(id) FROM orders);
COMMIT;
"""
STATE: str = """
SELECT 'notes', left(md5(array_agg(body ORDER BY body COLLATE "C")::text), 8) FROM notes;
SELECT 'privileges', left(md5(array_agg((relname, relowner::regrole, privilege, has_table_privilege(oid, privilege))
    ORDER BY relname, privilege)::text), 8)
    FROM pg_class, unnest('{SELECT,INSERT,UPDATE,DELETE,TRUNCATE}'::text[]) privilege WHERE relnamespace = 'public'::regnamespace;
SELECT 'generation', max(generation), 'orders', count(*), left(md5(array_agg(orders ORDER BY id)::text), 8) FROM orders;
"""


class Database:
    def __init__(self, server: Server, recipe: Recipe) -> None:
        self.server, self.recipe = server, recipe
        programs: Path = Path("/usr/lib/postgresql/15") if recipe.version == 15 else NEWER / str(recipe.version)
        if not (programs / "bin/postgres").exists():
            raise Unavailable(f"there is no PostgreSQL {recipe.version}: put micromamba into PATH, and run deploy/dev/install variants")
        # The user postgres may have no access to the checkout.
        server.do(f"mount --bind --mkdir '{programs}' programs")
        template: Path = Path(os.environ[TEMPLATES]) / str(recipe.version)
        with template.with_suffix(".lock").open("w") as lock:
            fcntl.flock(lock, fcntl.LOCK_EX)
            if template.exists():
                server.do(f"cp -a '{template}' db/main")
            else:
                server.as_postgres(f"env TZ=UTC0 {INITDB} db/main")
                server.do(f"cp -a db/main '{template}'")

    def create(self, name: str = "main", port: int = 5432, **settings: str) -> None:
        """Starts a new cluster, and fills it."""
        zone: str = ZONES[self.recipe.job_zone]
        settings |= {"unix_socket_directories": f"{HOME}/db", "listen_addresses": "", "shared_buffers": "8MB",
                     "autovacuum": "off", "wal_keep_size": "16MB", "timezone": zone, "log_timezone": zone}
        self.server.append(f"db/{name}/postgresql.conf", "".join(f"{key} = '{value}'\n" for key, value in settings.items()))
        self.control(f"start -o '-p {port}'", name)
        self.server.do(f"{PSQL} -p {port} -v owner={self.recipe.data_owner}", SCHEMA)

    def configure_holdfast(self, backups: dict[str, Any]) -> None:
        programs, data = f"{HOME}/programs/bin", f"{HOME}/db/main"
        control: list[str] = [*AS_POSTGRES, f"{programs}/pg_ctl", "-D", data, "-l", f"{data}.log"]
        restore: dict[str, str] = {"scratch": f"{HOME}/db", "programs": programs, "database": "shop", "replaces": "main"}
        server: dict[str, Any] = {"application": "shop", "data": data, "programs": programs, "stop": [*control, "stop"],
                                  "start": [*control, "start"]}
        self.server.write("main.dsn", f"host={HOME}/db dbname=postgres user=postgres", 0o600)
        self.server.configure({"backups": {"main": backups | {"restore": restore}},
                               "databases": {"main": {"dsn_file": "main.dsn", "server": server}}})

    def control(self, action: str, name: str = "main") -> None:
        self.server.as_postgres(f"pg_ctl -s -D {HOME}/db/{name} -l db/{name}.log {action}")

    def sql(self, statements: str, database: str = "shop", port: int = 5432) -> str:
        return self.server.do(f"{PSQL} -p {port} {database}", statements).strip()

    def overwrite(self, word: str, database: str = "shop", port: int = 5432) -> None:
        self.sql(f"UPDATE orders SET token = '{word}' WHERE id % 10 = 0", database, port)

    def change(self) -> None:
        self.sql(CHANGE)

    def state(self) -> str:
        answer: Answer = self.server.type(f"{PSQL} -U app -F ' ' shop", STATE)
        return ", ".join(answer.text.splitlines() + answer.error.splitlines()[:1])

    def suffer(self, disaster: str) -> None:
        match disaster:
            case "overwritten":
                self.overwrite("damaged")
            case "table dropped":
                self.sql("DROP TABLE orders")
            case "database dropped":
                self.sql("DROP DATABASE shop (FORCE)", "postgres")
            case "data directory lost":
                self.control("stop -m immediate")
                self.server.do("find db/main -mindepth 1 -delete")

    def write_error(self) -> str:
        return self.server.type(f"{PSQL} -U app shop", CHANGE).error
