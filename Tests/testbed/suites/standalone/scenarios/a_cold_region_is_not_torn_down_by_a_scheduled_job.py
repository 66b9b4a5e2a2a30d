"""Safety contract, 3.6, without a cluster: a rehearsal, a move, a failback, and the first rehearsal after that."""

from testbed.support.answer import FAILED, REFUSED, expect

SECONDS = 5
PLAN = """
version: 1
application: shop
regions: {east: {role: active}, west: {role: standby, standby: cold}}
scenarios:
  move:
    failover: true
    runbook:
      - {id: build, uses: hook, with: {region: "{{target}}", hook: note}}
  rehearsal:
    runbook:
      - {id: build, uses: hook, with: {region: "{{target}}", hook: note}, verifies: true}
      - {id: destroy, uses: hook, with: {region: "{{target}}", hook: note}, needs: build, teardown: true}
drills:
  weekly: {scenario: rehearsal, rehearses: west, every: 7d}
"""
DRILL = "holdfast drill run shop.yaml weekly"


def run(laptop):
    laptop.write("shop.yaml", PLAN)
    laptop.write("shop.commands.yaml", "hooks: {note: {run: echo $HOLDFAST_STEP $HOLDFAST_TARGET >>effects}}")
    laptop.type("holdfast ready shop.yaml").must_be(FAILED, "no rehearsal of west", "holdfast drill run shop.yaml ")
    laptop.do(f"{DRILL} && holdfast ready shop.yaml && holdfast run shop.yaml move --source-stopped east")
    laptop.type(f"{DRILL} --override readiness").must_be(REFUSED, "west is active")
    laptop.do("holdfast run shop.yaml move --source-stopped west")
    laptop.type(DRILL).must_be(REFUSED, "may still hold production data")
    expect(laptop.lines("effects") == ["build west", "destroy west", "build west", "build east"], "it is torn down once")
    laptop.do(f"{DRILL} --override readiness")
