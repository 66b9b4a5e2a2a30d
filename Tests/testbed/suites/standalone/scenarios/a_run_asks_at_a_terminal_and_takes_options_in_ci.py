"""Inputs, manual steps and failed steps; Ctrl-C; the journal's lock; reports."""

from xml.etree import ElementTree

from testbed.suites.standalone.laptop import Terminal
from testbed.support.answer import DONE, FAILED, REFUSED, USAGE, expect

SECONDS = 15
PLAN = """
version: 1
application: shop
objectives: {rto: 1h}
regions: {home: {role: active}}
scenarios:
  rebuild:
    inputs: {copies: {type: number}}
    runbook:
      - {id: rent, uses: manual, with: {instructions: Rent a host., checklist: [it has Docker]}, outputs: [host]}
      - id: deploy
        uses: hook
        with: {region: home, hook: deploy, parameters: {what: "{{inputs.copies}} {{steps.rent.outputs.host}}"}}
        needs: rent
      - {id: soak, uses: wait, with: {for: 1h}, needs: deploy}
  slow:
    runbook:
      - {id: slow, uses: hook, with: {region: home, hook: slow}, timeout: 1h, retry: {attempts: 3}}
  test:
    runbook:
      - {id: deploy, uses: hook, with: {region: home, hook: deploy, parameters: {what: test}}, verifies: true}
drills:
  weekly: {scenario: test, every: 7d}
"""
COMMANDS = """
hooks:
  deploy: {run: 'test -e fixed; echo "$HOLDFAST_WHAT" >>effects'}
  slow: {run: 'echo $$ >>effects; echo working; exec sleep 600'}
"""
REBUILD = "holdfast run shop.yaml rebuild"


def run(laptop):
    for part in at_a_terminal, in_ci, ctrl_c_stops_the_hook_and_nothing_repeats_it, drills_decide_readiness, mistakes_are_named:
        laptop.write("shop.yaml", PLAN)
        laptop.write("shop.commands.yaml", COMMANDS)
        laptop.forget("effects", "fixed")
        part(laptop)


def at_a_terminal(laptop):
    terminal = Terminal(laptop, f"{REBUILD} --skip soak")
    terminal.answer("copies", "two\n")
    terminal.answer("it must be a whole number", "2\n")
    terminal.answer("Done?", "\n")
    terminal.answer("Done?", "y\n")
    terminal.answer("host:", "$(id) 'x'\n")
    terminal.answer("[retry/skip/abort/quit]", "")
    laptop.write("fixed", "")
    terminal.answer(":", "r\n")
    terminal.end().must_be(DONE, "it has Docker")
    expect(laptop.lines("effects") == ["2 $(id) 'x'"], "the hook gets the answers as data")


def in_ci(laptop):
    laptop.type(REBUILD).must_be(USAGE, "--input copies=")
    laptop.type(f"{REBUILD} --input copies=2 --approve rnet").must_be(USAGE, "rent")
    laptop.type(f"{REBUILD} --input copies=2 --retry deploy").must_be(USAGE, "--retry")
    laptop.type(f"{REBUILD} --input copies=2").must_be(REFUSED, "Rent a host", "--approve rent --input host=")
    laptop.type(f"{REBUILD} --input copies=3").must_be(REFUSED, "other inputs")
    laptop.type("cp shop.yaml staging.yaml; holdfast run staging.yaml rebuild").must_be(REFUSED, "belongs to shop.yaml")
    laptop.type("holdfast run shop.yaml test").must_be(REFUSED, f"to resume it: {REBUILD}")
    laptop.type(f"{REBUILD} --approve rent --input host=h --junit out/run.xml").must_be(FAILED, "--retry deploy")
    expect(ElementTree.parse(laptop.file("out/run.xml")).find(".//failure") is not None, "JUnit has the failure")
    # One option is one retry.
    steps = laptop.type(f"{REBUILD} --retry deploy --output json").must_be(FAILED).view["steps"]
    expect(steps[1]["attempt"] == 2, f"it is retried once: {steps}")
    laptop.write("fixed", "")
    laptop.write("shop.yaml", PLAN.replace("{{inputs.copies}} ", "changed"))
    laptop.type(f"{REBUILD} --retry deploy --skip soak").must_be(DONE, "has changed")
    laptop.type(f"{REBUILD} --retry deploy").must_be(USAGE, "nothing to resume", "every step runs again")
    expect(laptop.lines("effects") == ["2 h"], "it ends with the plan and the inputs that it began with")


def ctrl_c_stops_the_hook_and_nothing_repeats_it(laptop):
    terminal = Terminal(laptop, "holdfast run shop.yaml slow")
    terminal.answer("working", "")
    laptop.type("holdfast run shop.yaml slow").must_be(REFUSED, "another holdfast")
    terminal.answer("", "\x03")
    terminal.end().must_be(FAILED, "to resume shop-1: holdfast run shop.yaml slow")
    laptop.do("! kill -0 $(cat effects)")
    laptop.type("holdfast ready shop.yaml").must_be(FAILED, "shop-1 is not finished")
    steps = laptop.type("holdfast executions show shop-1 --output json").must_be(DONE).view["steps"]
    expect(steps[0]["state"] == "running", f"other commands do not resume it: {steps}")
    laptop.type("holdfast run shop.yaml slow").must_be(FAILED, "slow is in doubt")
    laptop.type("holdfast executions abort shop-1 --plan shop.yaml --reason enough").must_be(DONE, "aborted")
    expect(len(laptop.lines("effects")) == 1, "the hook ran once")


def drills_decide_readiness(laptop):
    laptop.type("holdfast ready shop.yaml").must_be(DONE, "weekly has never passed")
    laptop.type("holdfast drill run shop.yaml weekly").must_be(FAILED)
    laptop.type("holdfast ready shop.yaml").must_be(FAILED, "weekly failed")
    laptop.write("fixed", "")
    laptop.type("holdfast drill run shop.yaml weekly").must_be(DONE, "RTO")
    laptop.do("holdfast ready shop.yaml && holdfast drill due && grep -q RTO .holdfast/shop/reports/*-shop-2.html")
    laptop.type("holdfast report shop-2").must_be(DONE, "oncall")
    expect(laptop.lines("effects") == ["test"], "no drill starts by itself")
    laptop.write("shop.yaml", PLAN.replace("rto: 1h", "rto: 1s"))
    laptop.write("shop.commands.yaml", COMMANDS.replace("test -e fixed", "sleep 1.1"))
    laptop.type("holdfast drill run shop.yaml weekly").must_be(FAILED, "missed the RTO")


def mistakes_are_named(laptop):
    laptop.type("holdfast run shop.yaml rebild").must_be(USAGE, "rebuild")
    laptop.write("shop.commands.yaml", COMMANDS + "regions: {hom: {}}")
    laptop.type("holdfast ready shop.yaml").must_be(FAILED, "shop.commands.yaml:5", "home")
    laptop.write("shop.commands.yaml", COMMANDS.replace("slow: {", "slow: {command: [x], "))
    laptop.type("holdfast ready shop.yaml").must_be(FAILED, "shop.commands.yaml:4", "either command or run")
    laptop.file("shop.commands.yaml").unlink()
    laptop.type("holdfast run shop.yaml test").must_be(REFUSED, "hook deploy", ".commands.yaml")
