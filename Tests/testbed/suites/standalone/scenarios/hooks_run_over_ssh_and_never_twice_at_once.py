"""The operator's ssh against a real server. A lost connection is not a failed command."""

from testbed.support.answer import DONE, FAILED, expect
from testbed.support.claims import wait_for
from testbed.support.programs import Program

SECONDS = 10
PLAN = """
version: 1
application: shop
regions: {home: {role: active}}
scenarios:
  load:
    runbook:
      - id: load
        uses: hook
        with: {region: home, hook: load, parameters: {host: "{{inputs.host}}", text: "{{inputs.text}}"}}
        outputs: [user]
        retry: {attempts: 2, backoff: 10ms}
"""
COMMANDS = 'hooks: {load: {ssh: "deploy@{{parameters.host}}", command: [./load]}}'
LOAD = """#!/bin/sh
printf '%s\\n' "$HOLDFAST_TEXT" >>effects
echo "::output user=$(id -un)"
while [ -e hold ]; do sleep 0.1; done
"""
RUN = "holdfast run shop.yaml load --input host=127.0.0.1"
TEXT = "it's $(id) `id` \\ \"ü\""


def run(laptop):
    laptop.write("shop.yaml", PLAN)
    laptop.write("shop.commands.yaml", COMMANDS)
    laptop.write("text", TEXT)
    laptop.add_user("deploy")
    laptop.write("../deploy/load", LOAD, 0o755)
    laptop.do("mkdir .ssh && ssh-keygen -q -t ed25519 -N '' -f .ssh/id_ed25519 && dropbearkey -t ed25519 -f host.key")
    laptop.write(".ssh/config", "StrictHostKeyChecking accept-new\n")
    laptop.write("../deploy/.ssh/authorized_keys", laptop.read(".ssh/id_ed25519.pub"))

    laptop.type(f'{RUN} --input "text=$(cat text)"').must_be(FAILED, "load has failed", "Connection refused")
    Program(["dropbear", "-F", "-E", "-s", "-r", "host.key", "-p", "127.0.0.1:22", "-P", "pid"], laptop.file("ssh.log"), laptop.home)
    wait_for("the SSH server", lambda: laptop.type("ssh deploy@127.0.0.1 true").code == DONE)
    step = laptop.type(f"{RUN} --retry load --output json").must_be(DONE).view["steps"][0]
    expect(step["outputs"] == {"user": "deploy"} and laptop.lines("../deploy/effects") == [TEXT], f"it ran there, with data: {step}")

    laptop.write("../deploy/hold", "")
    cut = Program(laptop.shell(f"{RUN} --input text=cut"), laptop.file("cut.log"), laptop.home)
    wait_for("the hook", lambda: "cut" in laptop.lines("../deploy/effects"))
    laptop.do("kill $(jq .process.pid .holdfast/shop/agents/home/hooks/shop-2~load~1.json)")
    expect(cut.process.wait() == FAILED and "load is in doubt" in cut.last_words(), f"it is in doubt: {cut.last_words()}")
    laptop.type(f"{RUN} --retry load").must_be(FAILED, "an earlier attempt is still running")
    expect(laptop.lines("../deploy/effects") == [TEXT, "cut"], "nothing runs beside it")

    laptop.forget()
    laptop.type("holdfast run shop.yaml load --input 'host=a;b' --input text=x").must_be(FAILED, "no valid host")
