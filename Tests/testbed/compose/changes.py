"""Random changes to a running project, as its owner makes them after the first day, with a backup after each."""

import json
import os
import random
import re
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from testbed.compose.engine import Engine
from testbed.compose.plans import Plan
from testbed.compose.projects import Blog
from testbed.support.answer import expect

#: Every file below the project's bind mounts and extra volumes.
FILES = "(grep -rs . data; cd /var/lib/docker/volumes; grep -rs . blog_extra*) | sort"
#: What each running container has been created with.
CONTAINERS = r"""
for id in $(docker ps -q); do
    docker inspect -f '{{.Name}} {{.Config.Image}} {{.HostConfig.PortBindings}}' $id | sed 's/{0.0.0.0 /{ /g'
    docker exec $id sh -c 'cat /version 2>/dev/null; env | grep ^SETTING | sort; ls -d /mnt/* 2>/dev/null; true'
done | paste -sd ' ' | sed 's, /blog-,\n/blog-,g' | sort
"""
#: Where each name of an image leads.
TAGS = "for name in $(docker images --format '{{.Repository}}:{{.Tag}}' tool); do echo $name $(docker run --rm $name cat /version); done"


@dataclass
class Backup:
    name: str
    history: list[str]
    records: list[int]
    files: str
    containers: str
    port: int
    tags: list[str]


class DayTwo:
    def __init__(self, blog: Blog, seed: int) -> None:
        self.blog, self.random, self.number = blog, random.Random(seed), 0
        #: The override file, which may not have been applied.
        self.model: dict[str, Any] = {"services": {"web": {}}, "volumes": {}}
        self.port = blog.port
        self.history: list[str] = []
        blog.up().write(0)
        self.build("tool:0")
        self.add_service()
        self.save()
        self.apply()
        self.plan = Plan(blog).init()

    # Changes

    def build(self, name: str) -> None:
        self.blog.shell(f"docker run --name build {self.blog.images[0]} sh -c 'echo {self.number} >/version';"
                        f"docker commit build {name}; docker rm build")

    def tool(self) -> dict[str, Any]:
        if not self.tools:
            self.add_service()
        service: dict[str, Any] = self.model["services"][self.random.choice(self.tools)]
        return service

    @property
    def tools(self) -> list[str]:
        return [name for name, service in self.model["services"].items() if name != "web" and "profiles" not in service]

    def mount(self) -> str:
        name = f"extra{self.number}-{self.random.randrange(1000)}"
        if self.random.random() < 0.5:
            return f"./data/{name}:/mnt/{name}"
        self.model["volumes"][name] = {}
        return f"{name}:/mnt/{name}"

    def add_service(self) -> None:
        self.model["services"][f"tool{self.number}"] = {
            "image": "tool:0", "command": "sleep 1d", "init": True, "volumes": [self.mount()], "environment": {"SETTING": "first"}}

    def remove_service(self) -> None:
        self.tool()
        del self.model["services"][self.random.choice(self.tools)]

    def run_job(self) -> None:
        self.model["services"][f"job{self.number}"] = {"image": "tool:0", "profiles": ["jobs"], "volumes": [self.mount()]}
        self.save()
        self.blog.compose("run", "--rm", "-T", "--no-deps", f"job{self.number}", "sh", "-c", "for d in /mnt/*; do echo job >$d/job; done")

    def replace_mount(self) -> None:
        self.tool()["volumes"] = [self.mount()]

    def upgrade_image(self) -> None:
        self.build(f"tool:{self.number}")
        self.tool()["image"] = f"tool:{self.number}"

    def rebuild_image(self) -> None:
        self.build(self.tool()["image"])

    def rename_variable(self) -> None:
        self.tool()["environment"] = {f"SETTING_{self.number}": "a $$5 value"}

    def change_port(self) -> None:
        file = self.blog.file("compose.yaml")
        file.write_text(file.read_text().replace(f'"{self.port}:80"', f'"{9000 + self.number}:80"'))
        self.port = 9000 + self.number

    def move_directory(self) -> None:
        old, new = self.blog.directory, Path(f"/srv/place{self.number}/blog")
        self.blog.shell(f"mkdir {new.parent}; sed -i s,{old},{new},g blog.commands.yaml; mv {old} {new}")
        self.blog.directory = new
        self.plan.attempt("ready", self.plan.file)

    def save(self) -> None:
        self.blog.file("compose.override.yaml").write_text(json.dumps(self.model))

    def apply(self) -> None:
        self.blog.compose("up", "--detach", "--remove-orphans", "--pull", "never")
        self.blog.url = f"http://127.0.0.1:{self.port}"
        self.blog.wait()

    # Backups

    def step(self, change: Callable[[], None], is_applied: bool, ending: str | None) -> Backup:
        """Every backup must succeed, because nothing here prevents one."""
        blog = self.blog
        self.number += 1
        self.history.append(f"{change.__name__}{'' if is_applied else ' (not applied)'}{f', {ending}' if ending else ''}")
        change()
        self.save()
        if is_applied:
            self.apply()
        blog.write(self.number)
        blog.shell(f"for id in $(docker ps -qf name=tool); do docker exec $id sh -c 'for d in /mnt/*; do echo {self.number} >>$d/log; done'; done")
        state = blog.read(), blog.shell(FILES), blog.shell(CONTAINERS), int(blog.url.rsplit(":", 1)[1]), blog.shell(TAGS).splitlines()
        if ending:
            # Without containers, a backup knows only what the last one has seen.
            if ending == "down":
                self.plan.run(*self.plan.take)
            blog.shell("docker stop $(docker ps -q)" if ending == "stop" else "docker compose down --remove-orphans")
        name = re.findall(r"app-\d{8}T[\d.]+Z", self.plan.run(*self.plan.take).text)[-1]
        if ending:
            self.apply()
        return Backup(name, list(self.history), *state)

    def steps(self, count: int) -> list[Backup]:
        """At most nine."""
        changes = [self.add_service, self.remove_service, self.run_job, self.replace_mount, self.upgrade_image, self.rebuild_image,
                   self.rename_variable, self.change_port, self.move_directory]
        chosen = self.random.sample(changes, count)
        applied = self.random.sample([True, False] * 5, count)
        endings = self.random.sample([None] * 7 + ["stop", "down"], count)
        return [self.step(*arguments) for arguments in zip(chosen, applied, endings)]

    def expect_recovery(self, backup: Backup, blank: Engine) -> None:
        """From a copy of the repository, because a recovery takes that over."""
        plan = Plan(self.blog, str(blank.directory / "repository"))
        blank.run("cp", "-al", self.plan.repository, plan.repository)
        print(f"recovering {backup.name}, after {backup.history}", flush=True)
        plan.recover(blank, "--to", backup.name)
        clone = self.blog.on(blank)
        clone.url = f"http://127.0.0.1:{backup.port}"
        for what, found, wanted in (("records", clone.read(), backup.records), ("files", clone.shell(FILES), backup.files),
                                    ("containers", without_images(clone.shell(CONTAINERS)), without_images(backup.containers))):
            expect(found == wanted, f"after {backup.history}, the {what} are\n{wanted}\nbut the recovery has\n{found}")
        tags = clone.shell(TAGS).splitlines()
        expect(set(tags) <= set(backup.tags), f"after {backup.history}, no image has the name of another version: {tags}, {backup.tags}")
        blank.kill()


def without_images(containers: str) -> str:
    """An image whose name has moved on is run by its ID. Its version is compared instead."""
    return re.sub(r" (tool:|sha256:)\w+", "", containers)


def run(add: Callable[[str], Engine], project: type[Blog], seed: int, count: int) -> None:
    """The variable SEED chooses other changes."""
    day = DayTwo(project(add("home")), int(os.environ.get("SEED", seed)))
    backups = day.steps(count)
    day.blog.engine.kill()
    for number, backup in enumerate(backups):
        day.expect_recovery(backup, add(f"blank{number}"))
