"""What a seed stands for: how the backups are made, what goes wrong, and what the operator restores."""

import random
from dataclasses import asdict, dataclass

#: Seeds take these in turn, so that any ten in a row use every tool.
TOOLS: list[str] = ["pg_dump", "pg_basebackup", "tar", "restic", "pg_dump", "pgbackrest", "pg_dumpall", "pg_dump",
                    "pg_basebackup", "tar"]
#: With their POSIX forms. None has daylight saving time, so a seed does not depend on the season.
ZONES: dict[str, str] = {"UTC": "UTC0", "Asia/Tokyo": "JST-9", "Asia/Kolkata": "IST-5:30", "America/Phoenix": "MST7"}
#: By suffix.
COMPRESSORS: dict[str, str] = {"": "cat", "gz": "gzip -1", "zst": "zstd -q", "lz4": "lz4 -q", "xz": "xz -0", "bz2": "bzip2"}
LAYOUTS: list[str] = ["{}-%F-%H%M", "{}_%Y%m%d", "%Y%m%dT%H%M%S-{}", "{}-%s", "{}-%A", "%F/{}", "%Y/%m/{}-%F"]

FILE_DEFECTS: list[str] = ["truncated", "no output", "error message", "no data", "staging", "copied back"]
WAL_DEFECTS: list[str] = ["missing segment", "truncated segment", "truncated", "stray timeline"]
DEFECTS: dict[str, list[str]] = {
    "pg_dump": [*FILE_DEFECTS, "no owners", "incomplete"],
    "pg_dumpall": ["truncated", "no output", "error message", "no data", "copied back", "no owners", "only roles"],
    "tar": [*FILE_DEFECTS, "incremental", "incomplete"],
    "restic": ["no data", "incomplete", "staging", "missing pack"],
    "pg_basebackup": [*WAL_DEFECTS, "interrupted", "another cluster"],
    "pgbackrest": WAL_DEFECTS,
}


@dataclass
class Recipe:
    """An empty field does not apply."""

    tool: str
    version: int = 0
    format: str = ""
    options: str = ""
    compression: str = ""
    encryption: str = ""
    #: The path of a backup, for date(1); {} is the name of the data.
    layout: str = ""
    #: Something unusual that leaves the history healthy.
    quirk: str = ""
    host_zone: str = ""
    job_zone: str = ""
    data_owner: str = ""
    #: No one else may read the backups.
    backup_owner: str = ""
    #: How many good ones there are.
    backups: int = 0
    defect: str = ""
    #: Which backups have the defect.
    affects: str = ""
    disaster: str = ""
    target: str = ""

    def __str__(self) -> str:
        return ", ".join(f"{name.replace('_', ' ')}: {value}" for name, value in asdict(self).items() if value)

    @property
    def has_wal(self) -> bool:
        return self.tool in ("pg_basebackup", "pgbackrest")


def draw(seed: int) -> Recipe:
    recipe = Recipe(TOOLS[(seed - 1) % len(TOOLS)])

    def choose(field: str, *values: object) -> None:
        # Each field has its own generator, so a new value leaves the other fields of every seed as they are.
        setattr(recipe, field, random.Random(f"{seed} {field}").choice(values))

    choose("host_zone", "UTC", *ZONES)
    choose("job_zone", *(ZONES if recipe.host_zone == "UTC" else ["UTC", recipe.host_zone]))
    choose("backups", *([1, 2] if recipe.has_wal else [1, 2, 3, 4]))
    choose("defect", *DEFECTS[recipe.tool], *[""] * (len(DEFECTS[recipe.tool]) * 2 // 3))
    choose("target", "latest", "latest", "name", *["time"] * (4 if recipe.has_wal else 2))
    if recipe.defect == "incomplete":
        # It must be known to be newer than a profile of production, which is taken seconds before it.
        recipe.affects, recipe.job_zone = "the newest", recipe.host_zone
    elif recipe.defect not in ("", "staging", "copied back") and not recipe.has_wal:
        choose("affects", "the newest", "the newest", "the newest three", "the last but one")
    if recipe.tool.startswith("pg"):
        choose("version", 15, 18)
        choose("data_owner", "app", "migrator")
        choose("disaster", "overwritten", "table dropped", "data directory lost" if recipe.has_wal else "database dropped")
    else:
        choose("data_owner", "www-data", "4321")
        choose("disaster", "overwritten", "emptied", "deleted")
    if recipe.tool in ("pg_dump", "pg_dumpall", "tar"):
        choose("compression", "", "gz", *COMPRESSORS)
        choose("encryption", "", "", "", "age", "gpg", "enc")
        choose("layout", *(one for one in LAYOUTS if "%A" not in one or recipe.defect != "copied back"))
        choose("quirk", "", "checksums", "logs", "link to the newest", "backup in progress")
        choose("backup_owner", "root", "postgres", "backup")
    match recipe.tool:
        case "pg_dump":
            choose("format", "plain", "custom", "tar", "directory", "plain from a terminal", "custom in a tarball")
            choose("options", "", "", "--create", "--clean --if-exists", "--rows-per-insert=50", "--schema=public")
            if recipe.format == "directory":
                recipe.compression = recipe.encryption = ""
        case "pg_dumpall":
            choose("format", "plain", "plain", "plain from a terminal")
            choose("options", "", "--clean", "--clean --if-exists")
        case "tar":
            choose("format", "gnu", "posix")
            choose("options", "-C uploads .", "uploads", "$PWD/uploads")
        case "restic":
            choose("compression", "auto", "off")
        case "pg_basebackup":
            choose("format", "plain", "plain", "tar", "tar --compress=gzip:1", "tar --compress=lz4", "tar --compress=zstd:1")
            choose("options", "--wal-method=stream", "--wal-method=fetch", "--wal-method=none")
            # Compression applies to the WAL, and encryption to the WAL and to tar files.
            choose("compression", "", "gz", *COMPRESSORS)
            choose("encryption", "", "", "", "age", "enc")
            choose("layout", "{}-%F-%H%M%S", "%Y%m%dT%H%M%S", "%F/{}-%H%M%S")
            choose("quirk", "", "", "promotion")
        case "pgbackrest":
            # Debian's pgBackRest does not know PostgreSQL 18.
            recipe.version = 15
            choose("format", "full", "diff", "incr")
            choose("options", "repo1-bundle=y", "repo1-bundle=n")
            choose("compression", "none", "gz", "lz4", "zst")
            choose("encryption", "", "aes-256-cbc")
            choose("quirk", "", "", "promotion")
    return recipe
