"""A suspended process, a restore that is resumed the next day, and a journal that CI has lost."""

import re
import signal
import time

from testbed.support.answer import DONE, FAILED, REFUSED, expect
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
    inputs: {to: {default: latest}}
    runbook:
      - {id: restore, uses: backup.restore, with: {region: home, backup: uploads, to: "{{inputs.to}}"}}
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
    laptop.do(f"ls uploads.holdfast-* && {re.search('to delete it: (.*)', printed)[1]} && ! ls uploads.holdfast-*")
    by_hand = "holdfast agent backup restore uploads --config .holdfast/shop/agents/home/agent.json --to"
    laptop.type(f"{by_hand} '2026-11-23 08:15'").must_be(FAILED, "has no time zone")
    laptop.do(f'{by_hand} "$(date -R)"')

    laptop.forget()
    laptop.do(f"{RESTORE} --approve ask; echo damaged >uploads/a")
    laptop.forget()
    relative = f"{RESTORE} --input to='10 minutes ago'"
    laptop.type(relative).must_be(REFUSED, "--approve ask")
    laptop.type(f"{RESTORE} --input to='20 minutes ago' --approve ask").must_be(REFUSED, "other inputs")
    tomorrow = f"{laptop.preload('tomorrow')} {relative} --approve ask"
    laptop.type(tomorrow).must_be(REFUSED, "--accept-loss")
    expect(laptop.lines("uploads/a") == ["damaged"], "production is unchanged")
    laptop.do(f"{tomorrow} --accept-loss 2d")
    expect(laptop.lines("uploads/a") == ["good"], "it is restored")
