"""Imitations of published images, made of this host's programs and cached as archives for `docker load`.

An image has the same ID on every engine. It has no repository digest, because it never came from a registry.
"""

import fcntl
import hashlib
import json
import os
import re
import shutil
import subprocess
import tempfile
from collections.abc import Callable
from pathlib import Path
from typing import Any

from testbed.paths import BUILD
from testbed.suites.applications import products
from testbed.support.programs import run

INSTALLED = (BUILD / "docker").resolve()
CONTENTS = INSTALLED / "contents"
ENTRYPOINTS = Path(__file__).with_name("entrypoints")
POSTGRES = Path("/usr/lib/postgresql/15")


class Image:
    """The files and configuration of an image that is being built. It starts with busybox."""

    def __init__(self, root: Path) -> None:
        self.root = root
        self.config: dict[str, Any] = {"Env": [f"PATH=/usr/local/bin:/usr/sbin:/usr/bin:/bin:{POSTGRES}/bin"], "Cmd": ["sh"]}
        self.copy(CONTENTS / "bin/busybox", "/bin/busybox")
        for applet in set(run(CONTENTS / "bin/busybox", "--list").split()) - {"busybox"}:
            self.file(f"/bin/{applet}").symlink_to("busybox")
        self.file("/usr/bin/env").symlink_to("../../bin/busybox")
        self.file("/var/run").symlink_to("../run")
        self.user("root", 0, "/root", "/run", "/tmp", "/var/tmp")
        for folder in ("/tmp", "/var/tmp"):
            self.file(folder).chmod(0o1777)

    def file(self, path: Path | str) -> Path:
        file = self.root / Path(path).relative_to("/")
        file.parent.mkdir(parents=True, exist_ok=True)
        return file

    def copy(self, source: Path | str, target: Path | str | None = None, without: tuple[str, ...] = ()) -> None:
        if Path(source).is_dir():
            shutil.copytree(source, self.file(target or source), ignore=shutil.ignore_patterns(*without), dirs_exist_ok=True)
        else:
            shutil.copy2(source, self.file(target or source))

    def programs(self, *paths: Path | str) -> None:
        """Copies programs of the host or of the unpacked packages, with their libraries."""
        variables = {"LD_LIBRARY_PATH": ":".join(map(str, CONTENTS.glob("usr/lib/*-linux-gnu")))}
        # ldd fails for scripts, and still lists the libraries of the others.
        listed = subprocess.run(["ldd", *paths], env=variables, capture_output=True, text=True, check=False).stdout
        for path in {*map(str, paths), *re.findall(r"(/\S+) \(0x", listed)}:
            self.copy(path, path.removeprefix(str(CONTENTS)))

    def user(self, name: str, uid: int, home: str, *folders: str) -> None:
        for path, line in (("/etc/passwd", f"{name}:x:{uid}:{uid}::{home}:/bin/sh"), ("/etc/group", f"{name}:x:{uid}:")):
            with self.file(path).open("a") as file:
                print(line, file=file)
        for folder in (home, *folders):
            self.file(folder).mkdir(exist_ok=True)
            os.chown(self.file(folder), uid, uid)

    def serve(self, *command: str, port: int, volume: str) -> None:
        """Adds the entrypoint that is named after the program."""
        self.programs("/bin/bash", "/usr/bin/setpriv")
        self.copy(ENTRYPOINTS / command[0], "/usr/local/bin/docker-entrypoint.sh")
        self.copy(ENTRYPOINTS / "common.sh", "/usr/local/lib/common.sh")
        self.config.update(Entrypoint=["docker-entrypoint.sh"], Cmd=command, ExposedPorts={f"{port}/tcp": {}}, Volumes={volume: {}})


def web(image: Image) -> None:
    image.programs(POSTGRES / "bin/psql")
    image.user("www-data", 33, "/uploads")


def postgres(image: Image) -> None:
    programs = ("postgres", "initdb", "pg_ctl", "pg_controldata", "psql", "pg_isready", "pg_dump", "pg_dumpall", "pg_restore",
                "pg_basebackup", "createdb", "createuser", "dropdb", "vacuumdb", "pgbench")
    modules = ("plpgsql", "dict_snowball", "pgcrypto", "pg_trgm", "pg_stat_statements")
    image.programs(*(POSTGRES / "bin" / name for name in programs), *(POSTGRES / f"lib/{name}.so" for name in modules))
    image.copy("/usr/share/postgresql/15", without=("man",))
    image.copy("/usr/share/zoneinfo/UTC")
    image.copy("/usr/lib/locale/C.utf8")
    image.file("/usr/lib/locale/en_US.utf8").symlink_to("C.utf8")
    with image.file("/usr/share/postgresql/15/postgresql.conf.sample").open("a") as sample:
        print("listen_addresses = '*'", file=sample)
    data = "/var/lib/postgresql/data"
    image.user("postgres", 999, "/var/lib/postgresql", data, "/run/postgresql")
    image.file("/run/postgresql").chmod(0o3777)
    image.file("/docker-entrypoint-initdb.d").mkdir()
    image.serve("postgres", port=5432, volume=data)
    image.config["Env"] += [f"PGDATA={data}", "PG_MAJOR=15", "LANG=en_US.utf8"]
    image.config["StopSignal"] = "SIGINT"


def mariadb(image: Image) -> None:
    aliases = {"/usr/sbin/mariadbd": "mysqld", "/usr/bin/mariadb": "mysql", "/usr/bin/mariadb-dump": "mysqldump",
               "/usr/bin/mariadb-admin": "mysqladmin", "/usr/bin/mariadb-install-db": "mysql_install_db"}
    image.programs(*aliases, "/usr/bin/my_print_defaults", "/usr/bin/resolveip")
    for path, alias in aliases.items():
        image.file(path).with_name(alias).symlink_to(Path(path).name)
    image.copy("/usr/share/mysql")
    image.copy(ENTRYPOINTS / "healthcheck.sh", "/usr/local/bin/healthcheck.sh")
    for folder in ("/docker-entrypoint-initdb.d", "/etc/mysql/conf.d"):
        image.file(folder).mkdir()
    # The redo log is smaller than by default, so that a new server starts sooner.
    image.file("/etc/mysql/my.cnf").write_text(
        "[client-server]\nsocket = /run/mysqld/mysqld.sock\n[mariadbd]\nskip-name-resolve\npid-file = /run/mysqld/mysqld.pid\n"
        "character-set-server = utf8mb4\ninnodb-log-file-size = 16M\n!includedir /etc/mysql/conf.d/\n")
    image.user("mysql", 999, "/var/lib/mysql", "/run/mysqld")
    image.serve("mariadbd", port=3306, volume="/var/lib/mysql")
    image.config["Env"] += ["MARIADB_VERSION=10.11", "LANG=C.UTF-8"]


def redis(image: Image) -> None:
    image.programs(CONTENTS / "usr/bin/redis-check-rdb", CONTENTS / "usr/bin/redis-cli")
    image.file("/usr/bin/redis-server").symlink_to("redis-check-rdb")
    image.user("redis", 999, "/data")
    image.serve("redis-server", port=6379, volume="/data")
    image.config["WorkingDir"] = "/data"


def mongo(image: Image) -> None:
    # Each program finds its libraries beside itself.
    for name in ("mongod", "mongodump", "mongorestore", "mongo"):
        program = (BUILD / "mongodb/bin" / name).resolve()
        image.programs(program)
        image.file(f"/usr/bin/{name}").symlink_to(program)
    image.file("/proc").mkdir()
    image.user("mongodb", 999, "/data/db")
    image.serve("mongod", port=27017, volume="/data/db")


def gitea(image: Image) -> None:
    image.programs(products.Gitea.PROGRAM, "/usr/bin/git")
    program = image.file(products.Gitea.PROGRAM)
    os.renames(program, image.file("/usr/local/bin/gitea"))
    image.copy("/usr/share/git-core/templates")
    for name in ("git", "git-receive-pack", "git-upload-pack"):
        image.file(f"/usr/lib/git-core/{name}").symlink_to("../../bin/git")
    image.user("git", 1000, "/data/git")
    image.serve("gitea", "web", port=3000, volume="/data")
    image.config["Env"] += ["USER=git", "GITEA_CUSTOM=/data/gitea", "GITEA_WORK_DIR=/data/gitea"]


def django(image: Image) -> None:
    library = Path("/usr/lib") / Path("/usr/bin/python3").resolve().name
    packages = "/usr/lib/python3/dist-packages"
    image.copy(library, without=("config-*", "test", "lib2to3", "distutils", "pydoc_data", "ensurepip", "sitecustomize*"))
    image.programs("/usr/bin/python3", *library.glob("lib-dynload/*.so"))
    image.copy("/usr/share/zoneinfo/UTC")
    image.copy(products.INSTALLED / "django/lib/application", packages, without=("contrib", "*.po", "*.mo"))
    image.copy(f"{CONTENTS}{packages}/pymysql", f"{packages}/pymysql")
    run("/usr/bin/python3", "-m", "compileall", "-q", image.file(packages))
    image.user("django", 1000, "/media")


RECIPES: dict[str, Callable[[Image], None]] = {
    "web:1": web, "postgres:15": postgres, "mariadb:10.11": mariadb, "redis:7": redis, "gitea/gitea:1.25": gitea,
    "django:5.2": django, "mongo:8": mongo,
}


def archive(name: str) -> Path:
    """Builds the image, unless it was built from the same recipes and packages."""
    sources = [Path(__file__), *sorted(ENTRYPOINTS.iterdir()), CONTENTS / "installed", *sorted(products.INSTALLED.glob("*.installed"))]
    version = hashlib.sha256(b"".join(file.read_bytes() for file in sources)).hexdigest()[:12]
    target = INSTALLED / f"images/{RECIPES[name].__name__}-{version}.tar"
    target.parent.mkdir(exist_ok=True)
    with target.with_name("lock").open("w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not target.exists():
            with tempfile.TemporaryDirectory(dir=target.parent) as work:
                build(name, Path(work)).rename(target)
    return target


def build(name: str, work: Path) -> Path:
    image = Image(work / "root")
    RECIPES[name](image)
    run("tar", "--numeric-owner", "-C", image.root, "-cf", work / "layer.tar", ".")
    digest = run("sha256sum", work / "layer.tar").split()[0]
    (work / "config.json").write_text(json.dumps({
        "os": "linux", "architecture": run("dpkg", "--print-architecture").strip(), "config": image.config,
        "created": "2026-01-01T00:00:00Z", "history": [{"created": "2026-01-01T00:00:00Z"}],
        "rootfs": {"type": "layers", "diff_ids": [f"sha256:{digest}"]}}))
    (work / "manifest.json").write_text(json.dumps([{"Config": "config.json", "RepoTags": [name], "Layers": ["layer.tar"]}]))
    run("tar", "-C", work, "-cf", work / "image.tar", "manifest.json", "config.json", "layer.tar")
    return work / "image.tar"
