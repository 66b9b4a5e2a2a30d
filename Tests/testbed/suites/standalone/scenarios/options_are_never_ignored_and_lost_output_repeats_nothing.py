"""A corrected value, a decision between two attempts, output on a full disk, and a directory that cannot be written."""

import re

from testbed.suites.standalone.laptop import Terminal
from testbed.support.answer import DONE, FAILED, REFUSED, USAGE, expect

SECONDS = 8
PLAN = """
version: 1
application: shop
regions: {home: {role: active}}
scenarios:
  rebuild:
    inputs: {size: {default: small}}
    runbook:
      - {id: rent, uses: manual, with: {instructions: Rent a host.}, outputs: [host]}
      - {id: spare, uses: manual, with: {instructions: Rent another.}, outputs: [host], needs: rent}
      - {id: load, uses: hook, with: {hook: load, parameters: {hosts: "{{steps.rent.outputs.host}} {{steps.spare.outputs.host}}"}}, needs: spare}
  flaky:
    runbook:
      - {id: flaky, uses: hook, with: {hook: flaky}, retry: {attempts: 3, backoff: 5m, longest_backoff: 5m}}
"""
COMMANDS = """
hooks:
  load: {run: 'echo "$HOLDFAST_HOSTS" >>effects'}
  flaky: {run: 'echo flaky >>effects; exit 1'}
"""
LIMITED = """
version: 1
application: limited
regions: {east: {role: active}, west: {role: standby}}
scenarios:
  switchover: {failover: true, max_downtime: 20s, runbook: [{id: rest, uses: wait, with: {for: 1ms}}]}
"""
RUN = "holdfast run 'the kit/shop.yaml' rebuild --state-dir 'the state'"


def run(laptop):
    laptop.do("mkdir 'the kit'")
    for name, text in {"shop.yaml": PLAN, "shop.commands.yaml": COMMANDS}.items():
        laptop.write(f"the kit/{name}", text)
    laptop.do("touch 'the kit/effects'; chmod -w 'the kit'")
    laptop.type("holdfast run 'the kit/shop.yaml' rebuild").must_be(FAILED, "--state-dir")

    laptop.type(f"HOLDFAST_INPUT_SIZE=large {RUN}").must_be(USAGE, "--input size=")
    waiting = laptop.type(f"{RUN} --approve rent --input host=a --accept-loss 1h --junit 'a b.xml'").must_be(REFUSED)
    for options, code, words in [
        ("--approve rent,spare --input host=b", REFUSED, "write spare.host"),
        ("--retry rent", USAGE, "has succeeded"),
        ("--skip spare", USAGE, "--approve"),
        ("--accept-loss 1m", REFUSED, "cannot be lowered"),
    ]:
        laptop.type(f"{RUN} {options}").must_be(code, words)
    confirm = re.search("to confirm spare: (.*)…", waiting.error)[1]
    expect("--junit 'a b.xml'" in confirm, "the command that resumes the run updates its report")
    laptop.type(f"{confirm}b >/dev/full").must_be(DONE, "output is incomplete")
    laptop.type(f"{confirm}b >/dev/full").must_be(DONE, "ended unseen")
    laptop.type(f"{laptop.preload('tomorrow')} {RUN}").must_be(REFUSED, "nothing has run now")

    flaky = RUN.replace("rebuild", "flaky")
    terminal = Terminal(laptop, flaky)
    terminal.answer("to be retried", "\x03")
    terminal.end().must_be(FAILED)
    laptop.do(f"{flaky} --skip flaky")
    expect(laptop.lines("the kit/effects") == ["a b", "flaky"], "each step ran once")

    laptop.write("limited.yaml", LIMITED)
    move = "holdfast run limited.yaml switchover --dry-run"
    laptop.type(move).must_be(REFUSED, "max_downtime", "--override readiness")
    laptop.type(f"{move} --override readiness").must_be(DONE)

    laptop.write("shop.yaml", PLAN)
    laptop.write("shop.commands.yaml", COMMANDS + "  stopped:\n    run: ! test -e pid\n")
    laptop.type("holdfast plan lint shop.yaml").must_be(FAILED, "shop.commands.yaml")

    laptop.write("shop.commands.yaml", COMMANDS.replace("echo flaky >>effects; exit 1", "printf %s $NAME | od -An -tx1 >bytes"))
    laptop.do(r"NAME=$(printf 'f\351') holdfast run shop.yaml flaky")
    expect(laptop.lines("bytes")[0].split() == ["66", "e9"], "an inherited variable keeps its bytes")
    laptop.do("rm shop.commands.yaml; mkfifo shop.commands.yaml")
    laptop.type("holdfast plan lint shop.yaml").must_be(FAILED, "is a pipe")
