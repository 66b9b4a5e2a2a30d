"""Differences generated from pg_settings: up to two other values of every setting."""

import json
import shutil
import tempfile
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from testbed.services.postgres import AS_POSTGRES, VERSION
from testbed.suites.differences.configuration import COMMON_SETTINGS, Difference, Loading
from testbed.support.programs import run

PROGRAMS: Path = Path(f"/usr/lib/postgresql/{VERSION}/bin")
LOCALE: str = "de_DE.UTF-8"
#: The settings that define the topology or that a file cannot set, with the reason for each.
LEFT_OUT: dict[str, str] = {
    **dict.fromkeys(["data_directory", "config_file", "hba_file", "ident_file"], "it says where the server's own files are"),
    "port": "the fence, the agents and the clients name it",
    "primary_conninfo": "it says which server the standby follows",
    **dict.fromkeys(["recovery_target", "recovery_target_lsn", "recovery_target_name", "recovery_target_time", "recovery_target_xid"],
                    "it turns the standby into a point-in-time recovery"),
    **dict.fromkeys(["transaction_deferrable", "transaction_isolation", "transaction_read_only"],
                    "PostgreSQL ignores it in a file, and takes its default_… setting"),
}
#: pg_settings does not say which strings or file modes are valid. Other strings get ANY_TEXT, and fail if it is not accepted.
VALUES: dict[str, str] = {
    **dict.fromkeys(["archive_cleanup_command", "archive_command", "recovery_end_command", "ssl_passphrase_command"], "true"),
    **dict.fromkeys(["lc_messages", "lc_monetary", "lc_numeric", "lc_time"], LOCALE),
    **dict.fromkeys(["TimeZone", "log_timezone"], "Asia/Tokyo"),
    **dict.fromkeys(["plpgsql.extra_errors", "plpgsql.extra_warnings", "wal_consistency_checking"], "all"),
    **dict.fromkeys(["session_preload_libraries", "shared_preload_libraries"], "auto_explain"),
    **dict.fromkeys(["default_tablespace", "temp_tablespaces"], "pg_default"),
    **dict.fromkeys(["ssl_cert_file", "ssl_key_file"], "/etc/ssl/other.pem"),
    "archive_library": "basic_archive", "client_encoding": "LATIN1", "DateStyle": "SQL, DMY", "default_text_search_config": "simple",
    "dynamic_library_path": "/usr/local/lib:$libdir",
    "external_pid_file": "/run/postgresql/other.pid", "listen_addresses": "localhost", "log_destination": "csvlog",
    "log_file_mode": "0640", "promote_trigger_file": "absent", "recovery_target_timeline": "current", "restore_command": "false",
    "restrict_nonsystem_relation_kind": "view", "ssl_ca_file": "/etc/ssl/servers.crt", "ssl_ciphers": "HIGH",
    "ssl_ecdh_curve": "secp384r1", "timezone_abbreviations": "India", "unix_socket_directories": "/var/lib/postgresql",
    "unix_socket_group": "postgres", "unix_socket_permissions": "0770",
}
ANY_TEXT: str = "other"
#: For a number that is switched off, by its unit: ten seconds or a megabyte.
SWITCHED_ON: dict[str | None, int] = {"ms": 10_000, "s": 10, "min": 1, "B": 2**20, "kB": 1024, "8kB": 128, "MB": 1, None: 1}
#: PostgreSQL rejects the first of these together with any other.
EXCLUSIVE: list[str] = ["log_statement_stats", "log_parser_stats", "log_planner_stats", "log_executor_stats"]


def catalog() -> list[dict[str, Any]]:
    """The rows of pg_settings that a file can set, from a throwaway server without a socket."""
    query: str = "LOAD 'plpgsql'; COPY (SELECT jsonb_agg(s ORDER BY category, name) FROM pg_settings s WHERE context <> 'internal') TO '{}'"
    with tempfile.TemporaryDirectory(prefix="holdfast-differences-") as directory:
        shutil.chown(directory, "postgres")
        data, rows = Path(directory, "data"), Path(directory, "rows")
        as_owner: list[str] = ["env", "-i", f"--chdir={directory}", *AS_POSTGRES]
        run(*as_owner, PROGRAMS / "initdb", "--no-sync", "--locale=C.UTF-8", data)
        options: list[str] = [f"--{name}={value}" for name, value in COMMON_SETTINGS.items()]
        run(*as_owner, PROGRAMS / "postgres", "--single", "-D", data, *options, "postgres", input=query.format(rows))
        return list(json.loads(rows.read_text().replace("\\\\", "\\")))


def other_values(row: dict[str, Any]) -> dict[str, str]:
    """By the last part of the case's name."""
    value: str = row["setting"]
    if row["name"] in VALUES or row["vartype"] == "string":
        return {"other": VALUES.get(row["name"], ANY_TEXT)}
    if row["vartype"] in ("bool", "enum"):
        choices: list[str] = row["enumvals"] or ["off", "on"]
        neighbours: list[str] = [choices[(choices.index(value) + step) % len(choices)] for step in (1, -1)]
        return {one.replace(" ", "-"): one for one in neighbours if one != value}
    kind: type = int if row["vartype"] == "integer" else float
    number, least, most = (kind(row[key]) for key in ("setting", "min_val", "max_val"))
    if number > 0:
        others = {"lower": max(kind(number / 2), least), "higher": min(number * 2, most)}
    else:
        others = {"higher": min(SWITCHED_ON[row["unit"]], most)}
    return {label: str(other) for label, other in others.items() if other != number}


def difference(row: dict[str, Any], label: str, value: str) -> Difference:
    name: str = row["name"]
    # A reload would keep the old TLS context if the new one is unusable.
    needs_restart: bool = row["context"] == "postmaster" or name.startswith("ssl")
    return Difference(
        f"setting-{name}-{label}", f"{name} = '{value}'" + (f" (unit: {row['unit']})" if row["unit"] else ""),
        "statistics" if name in EXCLUSIVE else name, lambda configuration: configuration.settings.update({name: value}),
        Loading.RESTART if needs_restart else Loading.RELOAD, setting=name)


def differences(rows: list[dict[str, Any]]) -> Iterator[Difference]:
    for row in rows:
        if row["name"] not in LEFT_OUT:
            yield from (difference(row, label, value) for label, value in other_values(row).items())


def left_out(rows: list[dict[str, Any]]) -> dict[str, str]:
    """With the reason for each."""
    return LEFT_OUT | {row["name"]: "this build allows no other value" for row in rows if not other_values(row)}
