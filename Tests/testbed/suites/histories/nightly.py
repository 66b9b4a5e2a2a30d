"""Histories of one backup a day, without WAL. The tools run with a clock in the past."""

import time
from abc import abstractmethod

from testbed.suites.histories.history import Backup, History, Target, written
from testbed.support.answer import expect
from testbed.support.claims import wait_for

HOUR: int = 3600
DAY: int = 24 * HOUR


class NightlyHistory(History):
    @abstractmethod
    def set_up(self) -> None:
        """Creates production, and configures Holdfast."""

    @abstractmethod
    def back_up(self, moment: int, defect: str) -> str:
        """Returns the backup's name."""

    def make(self) -> None:
        self.set_up()
        defect: str = self.recipe.defect
        last_nights: dict[str, list[str]] = {"": [], "the newest": [defect], "the newest three": [defect] * 3,
                                             "the last but one": [defect, ""]}
        nights: list[str] = [""] * self.recipe.backups + last_nights[self.recipe.affects]
        newest: int = int(time.time()) - (0 if defect == "incomplete" else self.random.randrange(HOUR, 20 * HOUR))
        if defect == "copied back":
            self.add_night(newest - 30 * DAY, defect)
        for days, own in enumerate(nights, 1 - len(nights)):
            self.add_night(newest + days * DAY, own)

    def add_night(self, moment: int, defect: str) -> None:
        self.production.change()
        if defect == "incomplete":
            # Only an earlier profile tells an omitted table or folder from one that was created after the backup.
            self.server.type("holdfast ready shop.yaml")
            moment = int(time.time()) + 1
            wait_for("the end of that second", lambda: time.time() > moment + 1)
        self.backups.append(Backup(self.back_up(moment, defect), moment, self.production.state(), defect))
        if self.recipe.defect == "staging":
            self.backups.append(Backup(self.back_up(moment + 60, "staging"), moment + 60, None, "staging"))

    def choose_time(self) -> Target:
        backup: Backup = self.random.choice([one for one in self.backups if one.state and one.time <= time.time() - HOUR])
        # Shortly after one backup, or shortly before the next: there a misread zone selects the wrong one.
        moment: float = min(backup.time + self.random.choice([300, DAY - 300]), int(time.time()) - 600)
        return Target(written(moment, self.recipe.host_zone), moment, is_defective=bool(backup.defect))

    def expected_states(self, target: Target, backup: Backup, reaches: float, is_promised: bool) -> list[str | None]:
        # A time without a zone may be read as an earlier one. All that is left of a copy's time may be the date in its name.
        slack: int = DAY if backup.defect == "copied back" else 0
        zone: int = 0 if self.recipe.job_zone == self.recipe.host_zone else 12 * HOUR
        expect(reaches <= backup.time + 1, "the backup has every write up to the announced time")
        expect(reaches >= backup.time - zone - slack - 60, "the announced time is that of the backup")
        if not target.backup:
            limit: float = target.time or time.time()
            expect(backup.time <= limit, "the backup has no write from after the target")
            expect(not any(backup.time < one.time <= limit for one in self.good_backups), "no good backup is nearer to the target")
        return [backup.state]
