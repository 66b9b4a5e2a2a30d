"""Differences in pg_hba.conf, pg_ident.conf and included files."""

from collections.abc import Callable, Iterator
from dataclasses import replace

from testbed.suites.differences.configuration import RULES, Configuration, Difference, Loading, Rule, assignment

#: Other values for each field of a rule, by the rule's type. Whether one still admits the client is for PostgreSQL to say.
FIELDS: dict[str, dict[str, dict[str, str]]] = {
    "hostssl": {
        "type": {"hostnossl": "hostnossl", "host": "host"},
        "database": {"other": "postgres", "all": "all"},
        "role": {"other": "guest", "group": "+staff", "in-a-file": "@staff.list", "not-in-a-file": "@guests.list"},
        "address": {"other": "{own}", "all": "all"},
        "method": {"cert": "cert", "md5": "md5"},
    },
    "hostnossl": {
        "type": {"hostssl": "hostssl", "host": "host"},
        "database": {"sameuser": "sameuser", "list": "postgres,shop"},
        "address": {"copied": "{other}", "samehost": "samehost"},
        "method": {"ident": "ident", "password": "password"},
    },
    "local": {
        "role": {"list": "guest,cron"},
        "method": {"scram": "scram-sha-256", "no-map": "peer", "trust": "trust"},
    },
}
IDENT_MAPS: dict[str, str] = {
    "empty": "", "map-other": "batch root cron", "user-other": "jobs nobody cron", "role-other": "jobs root guest",
    "pattern": "jobs /^ro+t$ cron",
}
DATE_STYLE: str = assignment("DateStyle", "SQL, DMY")


def rules(name: str, role: str, lines: list[Rule], loading: Loading = Loading.RELOAD) -> Difference:
    text: str = "; ".join(" ".join(str(line).split()) for line in lines) or f"no rule for {role}"
    return Difference(f"hba-{role}-{name}", text, role, lambda configuration: configuration.rules.update({role: lines}), loading)


def file(name: str, path: str, text: str | None, loading: Loading = Loading.RELOAD) -> Difference:
    """Without a text, the file is missing."""
    edit: Callable[[Configuration], object] = (
        (lambda configuration: configuration.files.pop(path)) if text is None
        else (lambda configuration: configuration.files.update({path: text + "\n"})))
    return Difference(name, f"{path} is missing" if text is None else f"{path}: {text.strip()!r}", path, edit, loading)


def differences() -> Iterator[Difference]:
    for role, rule in RULES.items():
        for field, values in FIELDS[rule.type].items():
            yield from (rules(f"{field}-{label}", role, [replace(rule, **{field: value})]) for label, value in values.items())
        rejection: Rule = replace(rule, method="reject")
        yield rules("missing", role, [])
        yield rules("order-reject-first", role, [rejection, rule])
        yield rules("order-reject-last", role, [rule, rejection])
    web: Rule = RULES["web"]
    yield rules("order-cert-first", "web", [replace(web, role="+staff", method="cert"), web])
    yield rules("missing-not-reloaded", "web", [], Loading.FILES_ONLY)
    yield rules("added-not-reloaded", "web", [], Loading.MEMORY_ONLY)

    # The rule of `cron` decides whether the map is used.
    yield from (replace(file(f"ident-{label}", "pg_ident.conf", text), subject="cron") for label, text in IDENT_MAPS.items())

    yield file("include-optional-missing", "optional.conf", None)
    yield file("include-custom-setting-other", "required.conf", assignment("shop.currency", "USD"))
    # A reload would keep the setting defined.
    yield file("include-custom-setting-missing", "required.conf", "", Loading.RESTART)
    yield file("include-overridden", "conf.d/local.conf", assignment("TimeZone", "Asia/Tokyo"))
    yield file("include-ignored-suffix", "conf.d/local.conf.orig", DATE_STYLE)
    yield file("include-added-not-reloaded", "conf.d/local.conf", DATE_STYLE, Loading.FILES_ONLY)
    yield file("include-removed-not-reloaded", "conf.d/local.conf", DATE_STYLE, Loading.MEMORY_ONLY)
    yield Difference("include-alter-system", "ALTER SYSTEM SET bytea_output = 'escape'", "bytea_output",
                     lambda configuration: configuration.system_settings.update(bytea_output="escape"), setting="bytea_output")

    invalid: list[Difference] = [
        rules("invalid-line", "web", [web, replace(web, method="absent")]),
        file("ident-invalid-line", "pg_ident.conf", "jobs root cron\njobs"),
        file("include-required-missing", "required.conf", None),
        file("include-syntax-error", "conf.d/local.conf", "work_mem = 8 MB"),
        file("include-unknown-setting", "conf.d/local.conf", assignment("work_memory", "8MB")),
    ]
    yield from (replace(one, is_valid=False) for one in invalid)
