"""A hook that cleans the plan's directory takes the journal with it."""

from testbed.support.answer import DONE

SECONDS = 1
PLAN = """
version: 1
application: shop
regions: {home: {role: active}}
scenarios: {deploy: {runbook: [{id: clean, uses: hook, with: {hook: clean}}]}}
"""


def run(laptop):
    laptop.write("shop.yaml", PLAN)
    laptop.write("shop.commands.yaml", "hooks: {clean: {run: mv .holdfast trash}}")
    laptop.type("holdfast run shop.yaml deploy").must_be(DONE, "was deleted during this run")
