"""The blog of the Compose suite, on images with PostgreSQL 18."""

from pathlib import Path

from testbed.compose import images, projects
from testbed.compose.engine import Engine
from testbed.compose.images import Image
from testbed.compose.servers import Servers
from testbed.support.answer import expect
from testbed.support.programs import run

POSTGRES = Path("/usr/lib/postgresql/18")
PATH = f"PATH=/usr/local/bin:/usr/sbin:/usr/bin:/bin:{POSTGRES}/bin"
#: From 18 on, the official image has its volume here, and the data directory two levels below.
VOLUME = "/var/lib/postgresql"


def add(servers: Servers, name: str) -> Engine:
    engine: Engine = servers.add(name, {"features": {"containerd-snapshotter": True}})
    driver: str = engine.run("docker", "info", "--format", "{{.DriverStatus}}")
    expect("io.containerd.snapshotter" in driver, f"{name} uses the containerd image store: {driver}")
    return engine


def web_18(image: Image) -> None:
    image.programs(POSTGRES / "bin/psql")
    image.user("www-data", 33, "/uploads")
    image.config["Env"] = [PATH]


def postgres_18(image: Image) -> None:
    programs = ("postgres", "initdb", "pg_ctl", "pg_controldata", "psql", "pg_isready", "pg_dump", "pg_dumpall", "pg_restore",
                "createdb")
    # conda-forge's build has the path of its installation compiled in.
    shared, modules = map(Path, run(POSTGRES / "bin/pg_config", "--sharedir", "--pkglibdir").splitlines())
    image.programs(*(POSTGRES / "bin" / name for name in programs), modules / "plpgsql.so", modules / "dict_snowball.so")
    image.copy(shared, without=("doc", "man", "locale", "terminfo"))
    image.copy("/usr/lib/locale/C.utf8")
    with image.file(shared / "postgresql.conf.sample").open("a") as sample:
        print("listen_addresses = '*'", file=sample)
    image.user("postgres", 999, VOLUME)
    image.file("/docker-entrypoint-initdb.d").mkdir()
    image.serve("postgres", port=5432, volume=VOLUME)
    image.config.update(Env=[PATH, f"PGDATA={VOLUME}/18/docker", "PG_MAJOR=18", "LANG=C.utf8"], StopSignal="SIGINT")


class Blog(projects.Blog):
    images = ("web:18", "postgres:18")

    def install(self) -> None:
        images.RECIPES.update({"web:18": web_18, "postgres:18": postgres_18})
        super().install()
        file: Path = self.file("compose.yaml")
        text: str = file.read_text().replace("web:1", "web:18").replace("postgres:15", "postgres:18")
        file.write_text(text.replace(f"{VOLUME}/data", VOLUME))
