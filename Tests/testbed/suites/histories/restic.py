"""Nightly snapshots in a restic repository."""

import json

from testbed.services.restic import PASSWORD, create_repository
from testbed.suites.histories.nightly import NightlyHistory
from testbed.suites.histories.server import HOME
from testbed.suites.histories.uploads import Uploads


class ResticHistory(NightlyHistory):
    def set_up(self) -> None:
        self.production = Uploads(self.server, self.recipe.data_owner)
        self.server.write("password", PASSWORD, 0o600)
        create_repository(self.server.file("backups"))
        restic: dict[str, str] = {"repository": f"{HOME}/backups", "password_file": f"{HOME}/password"}
        self.server.configure({"backups": {"main": {"files": {"path": f"{HOME}/uploads", "restic": restic}}}})

    def back_up(self, moment: int, defect: str) -> str:
        path: str = f"{HOME}/uploads"
        if defect == "staging":
            path = f"{HOME}/staging/uploads"
            self.server.do(f"mkdir -p staging; cp -a uploads staging; echo staging >{path}/pictures/0")
        if defect == "missing pack":
            # No later snapshot may share the pack.
            self.server.do("cp -aT backups/data packs; cp -aT backups/index index")
        mistake: str = {"no data": f"--exclude='{path}/*'", "incomplete": "--exclude=invoices"}.get(defect, "")
        output: str = self.server.do(
            f"export TZ={self.recipe.job_zone}; restic -q --json --no-cache -r backups -p password backup --force {path} "
            f"--compression={self.recipe.compression} --time \"$(date -d @{moment} '+%F %T')\" {mistake}")
        if defect == "missing pack":
            self.server.do("rm -r backups/{data,index}; mv packs backups/data; mv index backups")
        name: str = json.loads(output.splitlines()[-1])["snapshot_id"][:8]
        self.server.do(f"touch -d @{moment + 1} backups/snapshots/{name}*")
        return name
