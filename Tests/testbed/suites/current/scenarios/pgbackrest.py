"""Holdfast takes a full and a differential backup of PostgreSQL 18 with pgBackRest, drills them, and restores to a time."""

import json
import os

from testbed.suites.current.versions import expect_version
from testbed.suites.histories.continuous import PgBackRestHistory
from testbed.suites.histories.database import TEMPLATES
from testbed.suites.histories.recipe import Recipe
from testbed.suites.histories.runner import Operator
from testbed.suites.histories.server import Server
from testbed.support.answer import expect

SECONDS = 50
RECIPE = Recipe("pgbackrest", version=18, options="repo1-bundle=y", compression="zst", host_zone="UTC", job_zone="UTC",
                data_owner="app", backups=2, disaster="overwritten", target="time")


class TakenByHoldfast(PgBackRestHistory):
    def set_up(self):
        super().set_up()
        commands = json.loads(self.server.read("shop.commands.yaml"))
        commands["backups"]["main"]["take"] = {"retention": {"within": "7d"}, "allow_local": True}
        commands["backups"]["main"]["pgbackrest"]["full_every"] = "7d"
        self.server.configure(commands)
        # This generates the agent's file, whatever its verdict.
        self.server.type("holdfast ready shop.yaml")

    def back_up(self, defect):
        options = "" if self.backups else "--init"
        self.server.do(f"holdfast agent backup take main --config .holdfast/shop/agents/home/agent.json {options}")
        return self.info()["backup"][-1]["label"]

    def info(self):
        return json.loads(self.server.as_postgres(f"{self.program} --output=json info"))[0]


def run(host):
    os.environ[TEMPLATES] = str(host.directory)
    history = TakenByHoldfast(Server(host.binaries, host.diary, RECIPE.host_zone), RECIPE, seed=1)
    history.make()
    info = history.info()
    expect_version("pgBackRest", *(backup["backrest"]["version"] for backup in info["backup"]))
    expect_version("PostgreSQL", *(database["version"] for database in info["db"]))
    kinds = [backup["type"] for backup in info["backup"]]
    expect(kinds == ["full", "diff"], f"a differential backup follows the full one: {kinds}")
    # The history has no defect, so this fails unless ready, the drill and the restore all succeed.
    Operator(history).recover()
