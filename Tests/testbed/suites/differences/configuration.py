"""A server's configuration as a value, the one that both servers start with, and a difference from it."""

from collections.abc import Callable, Iterable
from dataclasses import dataclass, field
from enum import Enum

#: In postgresql.conf of both servers. With their defaults, some would make other settings irrelevant.
COMMON_SETTINGS: dict[str, str] = {
    "shared_buffers": "16MB", "wal_log_hints": "on", "wal_keep_size": "512MB", "ssl": "on", "track_commit_timestamp": "on",
    "wal_retrieve_retry_interval": "500ms",
}
#: Appended to postgresql.conf, which also includes the directory conf.d.
INCLUDES: str = "include 'required.conf'\ninclude_if_exists 'optional.conf'\ninclude 'differences.conf'\n"


@dataclass(frozen=True)
class Rule:
    """A line of pg_hba.conf. In an address, {own} is the server's network, and {other} that of the other server."""

    type: str
    database: str
    role: str
    address: str
    method: str

    def __str__(self) -> str:
        return f"{self.type} {self.database} {self.role} {self.address} {self.method}"


#: The application's roles: `web` on another network, and `worker` and `cron` on each database host.
RULES: dict[str, Rule] = {
    "web": Rule("hostssl", "shop", "web", "203.0.113.128/25", "scram-sha-256"),
    "worker": Rule("hostnossl", "shop", "worker", "{own}", "scram-sha-256"),
    "cron": Rule("local", "shop", "cron", "", "peer map=jobs"),
}


def assignment(name: str, value: str) -> str:
    """As ALTER SYSTEM writes it."""
    return f"{name} = '{value}'\n"


@dataclass
class Configuration:
    #: For differences.conf.
    settings: dict[str, str] = field(default_factory=dict)
    #: For postgresql.auto.conf.
    system_settings: dict[str, str] = field(default_factory=dict)
    #: The lines for each role, which precede the other rules of pg_hba.conf.
    rules: dict[str, list[Rule]] = field(default_factory=lambda: {role: [rule] for role, rule in RULES.items()})
    #: By their paths from the configuration directory.
    files: dict[str, str] = field(default_factory=lambda: {
        "pg_ident.conf": "jobs root cron\n", "required.conf": assignment("shop.currency", "EUR"),
        "optional.conf": assignment("TimeZone", "Europe/Berlin"), "staff.list": "web worker cron\n", "guests.list": "guest\n"})


class Loading(Enum):
    """How a difference reaches the running server."""

    RELOAD = "reloaded"
    RESTART = "restarted"
    FILES_ONLY = "edited, but not reloaded"
    MEMORY_ONLY = "corrected in the files, but not reloaded"


@dataclass(frozen=True)
class Difference:
    name: str
    description: str
    #: What it changes. Differences with the same subject cannot be combined.
    subject: str
    edit: Callable[[Configuration], object]
    loading: Loading = Loading.RELOAD
    #: The setting that it was generated from.
    setting: str = ""
    #: PostgreSQL loads no other change together with an invalid file.
    is_valid: bool = True

    @property
    def can_be_combined(self) -> bool:
        return self.is_valid and self.loading in (Loading.RELOAD, Loading.RESTART)


def configuration(differences: Iterable[Difference]) -> Configuration:
    result = Configuration()
    for difference in differences:
        difference.edit(result)
    return result
