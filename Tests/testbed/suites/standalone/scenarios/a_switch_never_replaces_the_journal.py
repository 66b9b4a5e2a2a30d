"""A directory is not switched while it contains the journal or the plan, and is once they are elsewhere."""

from testbed.support.answer import DONE, FAILED, expect

SECONDS = 5
PLAN = """
version: 1
application: site
objectives: {rpo: 26h}
regions: {home: {role: active}}
checks:
  backups: {uses: backup, with: {backup: files}}
scenarios:
  restore:
    runbook:
      - {id: restore, uses: backup.restore, with: {region: home, backup: files}}
      - {id: switch, uses: backup.switch, with: {region: home, backup: files}, needs: restore}
"""


def run(laptop):
    laptop.do("mkdir data backups; echo old >data/value; tar -cf backups/1.tar data; echo new >data/value")
    commands = f"backups:\n  files:\n    files:\n      path: {laptop.home}/data\n      tar: {{directory: {laptop.home}/backups}}\n"
    for place in ".", "data":
        laptop.write(f"{place}/site.yaml", PLAN)
        laptop.write(f"{place}/site.commands.yaml", commands)

    for plan, state, obstacle in ("site.yaml", "data/state", "(the journal)"), ("data/site.yaml", "state", "(the plan)"):
        laptop.type(f"holdfast ready {plan} --state-dir {state}").must_be(FAILED, obstacle)
        answer = laptop.type(f"holdfast run {plan} restore --state-dir {state}")
        expect(answer.code != DONE and obstacle in answer.text + answer.error, f"the run names {obstacle}")
        expect(laptop.lines("data/value") == ["new"], "production is unchanged")

    laptop.do("rm -r data/state data/site.*; holdfast run site.yaml restore")
    expect(laptop.lines("data/value") == ["old"], "the data is restored")
