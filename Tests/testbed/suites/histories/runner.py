"""Runs one seed in this process's namespaces, and prints the result as JSON.

An operator runs `ready` and the drill, suffers a disaster, and restores. These properties must hold:

1. A restore leaves production as it was at the announced point, or changes nothing.
2. It succeeds whenever `ready` and the drill did, unless the operator asks for a defective backup.
3. A healthy history is never refused.
4. After a refusal, a good backup can still be restored by its name.
"""

import json
import shlex
import sys
from datetime import datetime
from pathlib import Path
from typing import Any

from testbed.hosts.host import Diary
from testbed.services.postgres import Unavailable
from testbed.suites.histories.archives import DumpHistory, TarHistory
from testbed.suites.histories.continuous import BaseBackupHistory, PgBackRestHistory
from testbed.suites.histories.history import Backup, History, Target
from testbed.suites.histories.recipe import Recipe, draw
from testbed.suites.histories.restic import ResticHistory
from testbed.suites.histories.server import Server
from testbed.support.answer import DONE, FAILED, REFUSED, Answer, expect
from testbed.support.programs import Failure

HISTORIES: dict[str, type[History]] = {
    "pg_dump": DumpHistory, "pg_dumpall": DumpHistory, "tar": TarHistory, "restic": ResticHistory,
    "pg_basebackup": BaseBackupHistory, "pgbackrest": PgBackRestHistory,
}


class Operator:
    def __init__(self, history: History) -> None:
        self.history, self.server, self.production = history, history.server, history.production
        self.results: list[str] = []

    def holdfast(self, arguments: str, promise: str = "") -> Answer:
        """`promise` says why it must succeed."""
        answer: Answer = self.server.type(f"holdfast {arguments}")
        output: str = f"`{answer.command}` ended with {answer.code}:\n{answer.error}{answer.text}"
        expect(answer.code in (DONE, FAILED, REFUSED), f"holdfast succeeds, fails or refuses; {output}")
        expect(answer.code == DONE or not promise, f"{promise}; {output}")
        return answer

    def recover(self) -> None:
        is_rehearsed: bool = self.rehearse()
        self.production.suffer(self.history.recipe.disaster)
        target: Target = self.history.choose_target()
        if not self.restore(target, "a restore succeeds if ready and the drill did" * (is_rehearsed and not target.is_defective)):
            good: Backup = self.history.good_backups[-1]
            self.restore(Target(good.name, backup=good), "a good backup can be restored", "--override suspect-backup")

    def rehearse(self) -> bool:
        before: str = self.production.state()
        promise: str = "" if self.history.recipe.defect else "a healthy history is never refused"
        codes: list[int] = [self.holdfast(command, promise).code for command in ("ready shop.yaml", "drill run shop.yaml weekly")]
        self.results += [f"{name} {'failed' if code else 'passed'}" for name, code in zip(("ready", "drill"), codes, strict=True)]
        self.expect_state([before], "ready and the drill change nothing")
        return not any(codes)

    def restore(self, target: Target, promise: str, options: str = "") -> bool:
        before: str = self.production.state()
        command: str = f"run shop.yaml restore --input to={shlex.quote(target.text)} --accept-loss 60d --output json {options}"
        preview: Answer = self.holdfast(f"{command} --dry-run", promise)
        answer: Answer = self.holdfast(command, promise)
        expect(not self.server.is_application_stopped, f"a restore fails only before it stops the application:\n{answer.text}")
        if answer.code != DONE:
            self.results.append(f"{target.text} refused")
            self.expect_state([before], "a failed restore changes nothing")
            if answer.text and answer.view.get("state", "ended") != "ended":
                self.holdfast(f"executions abort {answer.view['id']} --plan shop.yaml --reason refused", "a run can be aborted")
            return False
        expect(preview.code == DONE, "a restore is refused if its dry run was")
        reported: dict[str, Any] = answer.view["steps"][0]["outputs"]
        self.results.append(f"{target.text} restored from {reported['backup']} to {reported['reaches']}")
        for announcement in reported, preview.view["view"]["restores"][0]:
            self.verify(target, announcement["backup"], announcement["reaches"], bool(promise))
        error: str = self.production.write_error()
        expect(not error, f"the application can write: {error}")
        return True

    def verify(self, target: Target, name: str, reaches: str, is_promised: bool) -> None:
        backups: list[Backup] = [one for one in self.history.backups if one.is_named(name) and one.state]
        expect(len(backups) == 1, f"{name} is a backup of production")
        expect(target.backup in (None, backups[0]), f"{name} is the backup that was asked for")
        moment: float = datetime.fromisoformat(reaches).timestamp()
        self.expect_state(self.history.expected_states(target, backups[0], moment, is_promised),
                          f"production is as it was at the announced point, {reaches} from {name}")

    def expect_state(self, allowed: list[str | None], claim: str) -> None:
        state: str = self.production.state()
        expect(state in allowed, f"{claim}\nexpected: {' or '.join(map(str, allowed))}\nobserved: {state}")


def run(binaries: str, directory: Path, seed: int) -> dict[str, str]:
    recipe: Recipe = draw(seed)
    history: History = HISTORIES[recipe.tool](Server(binaries, Diary(directory / "diary"), recipe.host_zone), recipe, seed)
    try:
        history.make()
    except Unavailable as missing:
        return {"lacks": str(missing)}
    except Failure as failure:
        return {"read": str(recipe), "reason": f"the history cannot be made: {failure}"}
    operator = Operator(history)
    result: dict[str, str] = {}
    try:
        operator.recover()
    except Failure as failure:
        history.server.type("tail -n 30 db/*.log")
        result["reason"] = "\n".join([*history.describe(), str(failure)])
    return result | {"read": f"{recipe}\n{', '.join(operator.results)}"}


if __name__ == "__main__":
    print(json.dumps(run(sys.argv[1], Path(sys.argv[2]), int(sys.argv[3]))))
