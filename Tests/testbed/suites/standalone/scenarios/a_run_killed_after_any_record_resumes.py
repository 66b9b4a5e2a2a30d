"""Rule S4 without a cluster: a move is killed after each write to its journal or hook ledger, and the same command finishes it."""

import signal
from itertools import count

from testbed.support.answer import DONE, expect

SECONDS = 45
PLAN = """
version: 1
application: shop
regions: {east: {role: active}, west: {role: standby}}
scenarios:
  move:
    failover: true
    runbook:
      - {id: rent, uses: manual, with: {instructions: Rent a host.}, outputs: [host]}
      - {id: load, uses: hook, with: {region: west, hook: load, parameters: {host: "{{steps.rent.outputs.host}}"}}, needs: rent}
      - {id: charge, uses: hook, with: {region: west, hook: charge}, needs: load, retry: {attempts: 3}}
"""
COMMANDS = """
hooks:
  load: {run: 'echo "load $HOLDFAST_HOST" >>effects', inspect: [grep, -q, load, effects]}
  charge: {run: echo charge >>effects}
"""
RUN = "holdfast run shop.yaml move --source-stopped east --approve rent --input host=h1 --output json"


def run(laptop):
    laptop.write("shop.yaml", PLAN)
    laptop.write("shop.commands.yaml", COMMANDS)
    preload = laptop.preload("die_after_sync")
    doubts = 0
    for sync in count(1):
        laptop.forget()
        answer = laptop.type(f": >effects; DIE_AFTER={sync} {preload} exec {RUN}")
        # Closing the journal syncs it once more, after the result is shown.
        if answer.text:
            break
        answer.must_be(-signal.SIGKILL)
        answer = laptop.type(RUN)
        if "charge is in doubt" in answer.error:
            doubts += 1
            answer = laptop.type(f"{RUN} {'--skip' if 'charge' in laptop.lines('effects') else '--retry'} charge")
        view = answer.must_be(DONE).view
        expect((view["id"], view["target"]) == ("shop-1", "west"), f"after sync {sync} there is one move: {view}")
        expect(laptop.lines("effects") == ["load h1", "charge"], f"after sync {sync} each step ran once: {laptop.lines('effects')}")
    expect(sync > 15 and doubts, f"the kills reach into the steps: {sync} kills, {doubts} in doubt")
    print(f"killed at {sync - 1} points; {doubts} left a step for the operator to check")
