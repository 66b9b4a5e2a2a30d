"""A secret input is in no file, answer or command line, although its hooks print it. A new leader asks for it again."""

import contextlib
import os
import secrets
import subprocess
from pathlib import Path
from unittest import mock

from testbed.clusters.printshop import hooks
from testbed.clusters.printshop.cluster import PLAN
from testbed.clusters.printshop.world import World
from testbed.hosts.regions import APPLICATION
from testbed.support.answer import DONE, USAGE, expect

SECONDS = 15
SCENARIO = """scenarios:
  reload:
    inputs: {password: {secret: true}}
    runbook:
      - id: load
        uses: hook
        with: {region: "{{target}}", hook: load, parameters: {url: "postgresql://app:{{inputs.password}}@db"}}
        timeout: 2m
      - id: pass-on
        uses: hook
        with: {region: "{{target}}", hook: pass-on, parameters: {value: "{{inputs.password}}"}}
        needs: load
        outputs: [value]
        on_failure: continue
"""


def run(testbed: World) -> None:
    secret, directory = secrets.token_hex(8), testbed.directory
    given = mock.patch.dict(os.environ, HOLDFAST_INPUT_PASSWORD=secret)
    load = hooks.Hook(directory, "load", f'echo "$HOLDFAST_URL"; until test -e {directory}/go; do sleep 0.1; done')
    pass_on = hooks.Hook(directory, "pass-on", f'echo "$HOLDFAST_VALUE" | rev > {directory}/got; echo "::output value=$HOLDFAST_VALUE"')
    testbed.begin(PLAN.replace("scenarios:\n", SCENARIO), hooks.of_first_agents(**{"load": load, "pass-on": pass_on}))

    testbed.order("run", APPLICATION, "reload").must_be(USAGE, "HOLDFAST_INPUT_PASSWORD")
    with given:
        testbed.order("run", APPLICATION, "reload", "--no-follow").must_be(DONE)
    execution = testbed.record("execution.started")["id"]
    testbed.wait_for("the masked line", lambda: "app:<secret>@db" in str(testbed.execution(execution)["output"]))
    for arguments in Path("/proc").glob("*/cmdline"):
        with contextlib.suppress(OSError):
            expect(secret.encode() not in arguments.read_bytes(), f"it is not in {arguments}")

    testbed.cluster.kill_controller()
    testbed.cluster.start_controller()
    (directory / "go").touch()
    question = testbed.wait_for("the question", lambda: testbed.step(execution, "pass-on").get("question"))
    testbed.order("approve", question).must_be(USAGE, "HOLDFAST_INPUT_PASSWORD")
    with given:
        testbed.order("approve", question).must_be(DONE)
    testbed.record("execution.ended")
    expect((load.runs, pass_on.runs) == (1, 1), f"each hook ran once: {load.runs}, {pass_on.runs}")
    expect((directory / "got").read_text().strip() == secret[::-1], "the hook got the value")
    expect(testbed.step(execution, "pass-on")["state"] == "failed", "an output with a secret fails its step")

    expect(secret not in str([testbed.execution(execution), testbed.ask("status")]), "it is in no answer")
    found = subprocess.run(["grep", "-rlaF", secret, directory], check=False, capture_output=True, text=True).stdout
    expect(not found, f"it is in no journal, ledger or log: {found}")
