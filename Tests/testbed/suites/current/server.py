"""A single server, on which root follows the tutorial with standalone `holdfast`."""

import json
import re
from collections.abc import Callable
from pathlib import Path

from testbed.suites.current.versions import expect_version
from testbed.suites.standalone.laptop import Laptop
from testbed.support.answer import DONE, expect
from testbed.support.programs import run

REPOSITORY = "/var/backups/shop"


class Server(Laptop):
    label: str = "server"

    def __init__(self, binaries: str, directory: Path) -> None:
        super().__init__(binaries, directory)
        self.user = "root"
        for place in "/run", "/var/backups", "/var/lib/mysql", "/var/lib/postgresql", "/var/log":
            run("mount", "-t", "tmpfs", "-o", "mode=755", "tmpfs", place)

    def init(self, options: str) -> None:
        """Takes the first backup."""
        self.do(f"holdfast init --application shop --repository {REPOSITORY} --allow-local --backup-only {options}")
        snapshots: str = self.do(f"restic --repo {REPOSITORY} --password-file shop.password snapshots --json")
        expect_version("restic", *(snapshot["program_version"] for snapshot in json.loads(snapshots)))

    def drill_restore_and_undo(self, state: Callable[[], object], damage: Callable[[], object]) -> None:
        """`state` reads production's data, which must not have changed since `init`."""
        def expect_state(expected: object, claim: str) -> None:
            found: object = state()
            expect(found == expected, f"{claim}\nexpected: {expected}\nobserved: {found}")

        good: object = state()
        self.type("holdfast drill run shop.yaml weekly").must_be(DONE, "passed")
        expect_state(good, "the drill changes nothing")
        damage()
        damaged: object = state()
        expect(damaged != good, "the data is damaged")
        execution: str = re.findall(r"\bshop-\d+", self.do("holdfast run shop.yaml restore"))[-1]
        expect_state(good, "the restore brings back the data of the backup")
        self.do(f"holdfast executions undo {execution} --plan shop.yaml --reason test")
        expect_state(damaged, "the undo brings back the replaced data")
