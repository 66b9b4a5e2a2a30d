"""The application: a program for the hosts, with one libpq client for each connection string.

  application.py serve DSN…                 keeps each connection open and writes, as a pool does
  application.py fingerprint SECONDS DSN…   runs the workload on new connections, and prints each role's results as JSON
"""

import json
import os
import sys
import threading
import time
from typing import Any

import psycopg2  # type: ignore[import-untyped]

SCHEMA: str = """
SET ROLE shop;
CREATE TABLE visits (id bigserial PRIMARY KEY, who text DEFAULT current_user, stamp text);
CREATE FUNCTION stamp() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN NEW.stamp := ''stamped''; RETURN NEW; END';
CREATE TRIGGER stamp BEFORE INSERT ON visits FOR EACH ROW EXECUTE FUNCTION stamp();
CREATE TABLE articles AS SELECT n AS id, ARRAY[n % 2] AS tags FROM generate_series(1, 2000) n;
CREATE INDEX ON articles USING gin (tags);
CREATE TABLE notes AS SELECT unnest(ARRAY['public', 'private']) AS kind;
ALTER TABLE notes ENABLE ROW LEVEL SECURITY;
CREATE POLICY visible ON notes USING (kind = 'public');
SELECT lo_from_bytea(4711, 'private');
GRANT ALL ON visits, visits_id_seq, articles, notes TO staff;
"""
LOGIN: str = "login"
WRITE: str = "write"
#: What a client can observe. No result depends on the time, on a query plan or on an earlier run.
WORKLOAD: dict[str, str] = {
    WRITE: "INSERT INTO public.visits DEFAULT VALUES RETURNING who, stamp",
    "dates": "SELECT date '2024-02-01', '01/02/2024'::date - date '2024-01-01'",
    "time zones": "SELECT timestamptz '2024-07-01 12:00+00', extract(epoch FROM timestamptz '2024-07-01 12:00')",
    "zone abbreviations": "SELECT extract(epoch FROM timestamptz '2024-07-01 12:00 IST')",
    "intervals": "SELECT interval '1 year 2 days 03:04:05', extract(epoch FROM interval '-1 2:03:04')",
    "floats": "SELECT 0.1::float8 + 0.2::float8, 1 / 3::float4",
    "money": "SELECT 1234.5::money",
    "formats": "SELECT to_char(1234.5, '9G999D9'), to_char(date '2024-03-01', 'TMMonth')",
    "bytea": "SELECT decode('00ff41', 'hex')",
    "encoding": "SELECT 'Jörg €', length('Jörg €')",
    "backslashes": r"SELECT 'a\nb', E'a\nb'",
    "escaped quotes": r"SELECT E'it\'s'",
    "comparison with NULL": "SELECT NULL::int = NULL, 1 = NULL",
    "NULL in arrays": "SELECT ('{NULL}'::text[])[1] IS NULL",
    "identifiers": "SELECT quote_ident('plain')",
    "XML content": "SELECT 'text <a/>'::xml",
    "XML binaries": "SELECT xmlelement(name a, 'A'::bytea)",
    "text search": "SELECT to_tsvector('The running foxes')",
    "search path": "SELECT count(*), current_schemas(false) FROM articles",
    "index search": "SET LOCAL enable_seqscan = off; SET LOCAL jit = off; SELECT count(*) FROM public.articles WHERE tags @> '{1}'",
    "row security": "SELECT kind FROM public.notes",
    "temporary tables": "CREATE TEMP TABLE cart ON COMMIT DROP AS SELECT repeat('a', 9000) AS item; "
                        "SELECT length(item), pg_column_compression(item) FROM cart",
    "temporary files": "SET LOCAL work_mem = 64; SELECT count(*) FROM (SELECT repeat(n::text, 200) FROM generate_series(1, 3000) n "
                       "ORDER BY 1 OFFSET 0) sorted",
    "notices": "DROP TABLE IF EXISTS pg_temp.absent",
    "assertions": "DO 'BEGIN ASSERT true; RAISE LOG ''for the log''; END'",
    "commit times": "SELECT pg_xact_commit_timestamp(xmin) IS NULL FROM public.visits WHERE id = (SELECT lastval())",
    "its own setting": "SELECT current_setting('shop.currency')",
    # The effects of these would take a concurrent session or a long wait to observe.
    "transaction mode": "SELECT current_setting('transaction_isolation'), current_setting('transaction_deferrable')",
    "time limits": "SELECT current_setting('statement_timeout'), current_setting('lock_timeout'), "
                   "current_setting('idle_session_timeout'), current_setting('idle_in_transaction_session_timeout')",
}
#: Statements on whose failure an application relies. The session must outlive each.
REJECTED: dict[str, str] = {
    "duplicate key": "INSERT INTO public.visits (id) VALUES (0), (0)",
    "another role's large object": "SELECT lo_get(4711)",
    "invalid function": "CREATE FUNCTION pg_temp.broken() RETURNS int LANGUAGE sql AS 'SELECT absent'",
    "failed assertion": "DO 'BEGIN ASSERT false; END'",
    "ambiguous variable": "DO 'DECLARE id int; BEGIN PERFORM id FROM public.articles; END'",
}
ERROR: str = "error"


def connect(dsn: str) -> Any:
    connection = psycopg2.connect(dsn, connect_timeout=3, tcp_user_timeout=3000)
    connection.autocommit = True
    return connection


def result(connection: Any, statement: str) -> str:
    """The rows as the server sent them, and its notices."""
    try:
        cursor = connection.cursor()
        cursor.execute(statement)
        rows: object = cursor.fetchall() if cursor.description else cursor.statusmessage
        return " ".join([str(rows), *(notice.partition(":")[0] for notice in connection.notices)])
    except psycopg2.Error as error:
        return f"{ERROR} {error.pgcode}: {str(error).strip().splitlines()[0]}"
    except UnicodeError as error:
        return f"{ERROR}: {error}"
    finally:
        connection.notices.clear()


def run_workload(dsn: str, results: dict[str, str]) -> None:
    try:
        connection = connect(dsn)
    except psycopg2.Error as error:
        results[LOGIN] = f"{ERROR}: {str(error).strip().splitlines()[0]}"
        return
    results[LOGIN] = f"TLS: {connection.info.ssl_in_use}"
    for name, statement in (WORKLOAD | REJECTED).items():
        results[name] = f"{ERROR}: no answer"
        results[name] = result(connection, statement)
        # Messages may be translated, and may name an internal object.
        if name in REJECTED:
            results[name] = results[name].partition(":")[0]
    connection.close()


def fingerprint(seconds: float, dsns: list[str]) -> None:
    # Without type casters, every value stays the text that the server sent.
    psycopg2.extensions.string_types.clear()
    results: list[dict[str, str]] = [{LOGIN: f"{ERROR}: no answer"} for _ in dsns]
    threads = [threading.Thread(target=run_workload, args=one, daemon=True) for one in zip(dsns, results, strict=True)]
    end: float = time.monotonic() + seconds
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join(max(0, end - time.monotonic()))
    roles: list[str] = [psycopg2.extensions.parse_dsn(dsn)["user"] for dsn in dsns]
    print(json.dumps(dict(zip(roles, map(dict, results), strict=True))), flush=True)
    os._exit(0)


def serve(dsn: str) -> None:
    connection: Any = None
    while True:
        try:
            connection = connection or connect(dsn)
            connection.cursor().execute(WORKLOAD[WRITE])
        except psycopg2.Error:
            connection = None
        time.sleep(0.25)


if __name__ == "__main__":
    if sys.argv[1] == "fingerprint":
        fingerprint(float(sys.argv[2]), sys.argv[3:])
    for argument in sys.argv[2:]:
        threading.Thread(target=serve, args=[argument]).start()
