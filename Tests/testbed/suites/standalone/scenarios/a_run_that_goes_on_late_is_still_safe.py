"""A suspended process, a restore that is resumed the next day, and a journal that CI has lost."""

import re
import signal
import time

from testbed.support.answer import DONE, REFUSED, expect
from testbed.support.claims import wait_for
from testbed.support.programs import Program

SECONDS = 15
PLAN = """
version: 1
application: shop
objectives: {rpo: 2h}
detection: {report_every: 1s, silence_after: 3s, confirm: 1s}
regions: {home: {role: active}}
checks:
  backups: {uses: backup, with: {backup: uploads}}
scenarios:
  restore:
    runbook:
      - {id: restore, uses: backup.restore, with: {region: home, backup: uploads}}
      - {id: ask, uses: approval, with: {question: "Switch?"}, needs: restore, timeout: 1h}
      - {id: switch, uses: backup.switch, with: {region: home, backup: uploads}, needs: ask}
  twice:
    runbook:
      - {id: first, uses: hook, with: {region: home, hook: work}}
      - {id: second, uses: hook, with: {region: home, hook: work}, needs: first}
"""
COMMANDS = """
hooks:
  work: {run: 'echo "$HOLDFAST_STEP" >>effects; until [ -e go ]; do sleep 0.1; done'}
backups:
  uploads: {files: {path: uploads, tar: {directory: backups}}}
"""
RESTORE = "holdfast run shop.yaml restore"
#: After this, a cluster would count the agent as lost.
SILENCE = 5


def run(laptop):
    laptop.write("shop.yaml", PLAN)
    laptop.write("shop.commands.yaml", COMMANDS)
    laptop.do("mkdir uploads backups; echo good >uploads/a; tar czf backups/1.tgz uploads; touch -d '1 hour ago' backups/1.tgz")

    twice = Program(laptop.shell("exec nohup holdfast run shop.yaml twice"), laptop.file("twice.log"), laptop.home)
    wait_for("the first step", lambda: laptop.lines("effects"))
    twice.process.send_signal(signal.SIGHUP)
    twice.process.send_signal(signal.SIGSTOP)
    laptop.write("go", "")
    time.sleep(SILENCE)
    twice.process.send_signal(signal.SIGCONT)
    expect(twice.process.wait() == DONE and laptop.lines("effects") == ["first", "second"], f"it goes on: {twice.last_words()}")

    printed = laptop.do(f"{RESTORE} --restore-only")
    laptop.do(f"ls uploads.restored-* && {re.search('to delete it: (.*)', printed)[1]} && ! ls uploads.restored-*")

    laptop.forget()
    laptop.do(f"{RESTORE} --approve ask; echo damaged >uploads/a")
    laptop.forget()
    laptop.type(RESTORE).must_be(REFUSED, "--approve ask")
    tomorrow = f"{laptop.preload('tomorrow')} {RESTORE} --approve ask"
    laptop.type(tomorrow).must_be(REFUSED, "--accept-loss")
    expect(laptop.lines("uploads/a") == ["damaged"], "production is unchanged")
    laptop.do(f"{tomorrow} --accept-loss 2d")
    expect(laptop.lines("uploads/a") == ["good"], "it is restored")
