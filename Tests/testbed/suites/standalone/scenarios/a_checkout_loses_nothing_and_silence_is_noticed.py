"""In a Git checkout, no secret is staged or cleaned away, and no move is forgotten. The heartbeat stops with the backups."""

import threading
from http.server import BaseHTTPRequestHandler, HTTPServer

from testbed.support import programs
from testbed.support.answer import DONE, FAILED, REFUSED, expect

SECONDS = 30
TICK = "cd site && holdfast schedule run shop.yaml"
PLAN = """version: 1
application: wiki
regions: {east: {role: active}, west: {role: standby}}
scenarios:
  move:
    failover: true
    runbook: [{id: start, uses: hook, with: {region: "{{target}}", hook: start}}]
  restart:
    runbook: [{id: start, uses: hook, with: {hook: start}}]
"""
COMMANDS = "regions: {east: {hooks: {start: {run: echo east >>../started}}}, west: {hooks: {start: {run: echo west >>../started}}}}\n"


def run(laptop):
    beats = []

    class Service(BaseHTTPRequestHandler):
        def do_GET(self):
            beats.append(self.path)
            self.send_response(204)
            self.end_headers()

        def log_message(self, *_):
            pass

    threading.Thread(target=HTTPServer(("127.0.0.1", 9099), Service).serve_forever, daemon=True).start()
    laptop.do("mkdir site uploads && echo a >uploads/a && git init -q site")
    secrets_stay_outside(laptop)
    the_heartbeat_stops_with_the_backups(laptop, beats)
    a_move_is_remembered(laptop)
    another_clone_asks(laptop)
    an_earlier_journal_leaves_the_checkout(laptop)


def secrets_stay_outside(laptop):
    laptop.do("cd site && holdfast init --application shop --files ../uploads --repository $HOME/backups --allow-local --backup-only "
              "--heartbeat http://127.0.0.1:9099/private-key --alerts https://ntfy.example.com/private-topic")
    laptop.do("cd site && git add --all && git clean -qxfd")
    expect(laptop.do("git -C site ls-files").split() == ["shop.commands.yaml", "shop.yaml"], "only the plan is staged")
    expect("private" not in laptop.do("cat site/*"), "it has no secret URL")
    expect("uses: ntfy" in laptop.read("site/shop.yaml"), "the service is recognised")
    laptop.do("sed -i /^communications/d site/shop.yaml")
    laptop.do("cd site && holdfast drill run shop.yaml weekly")
    laptop.do("cd site && holdfast agent backup take files --config .holdfast/shop/agents/home/agent.json")


def the_heartbeat_stops_with_the_backups(laptop, beats):
    laptop.type(TICK).must_be(DONE)
    expect(beats == ["/private-key"], f"one heartbeat, not {beats}")
    expect("no one would hear" not in laptop.do("cd site && holdfast ready shop.yaml"), "ready knows of it")
    laptop.do("mv backups lost && rm site/.holdfast/shop/schedule/record.json")
    laptop.type(TICK).must_be(FAILED)
    beats.clear()
    laptop.type(TICK)
    expect(not beats, "none while a problem is unresolved")
    laptop.do("mv lost backups && sed -i /^heartbeat/d site/shop.commands.yaml")
    expect("no one would hear if a backup failed" in laptop.type("cd site && holdfast ready shop.yaml").text, "ready misses it")


def a_move_is_remembered(laptop):
    laptop.write("site/wiki.yaml", PLAN)
    laptop.write("site/wiki.commands.yaml", COMMANDS)
    laptop.do("cd site && git add wiki.* && holdfast run wiki.yaml move --to west --source-stopped east && git clean -qxfd")
    laptop.do("cd site && holdfast run wiki.yaml restart && rm -r .holdfast/wiki/*")
    laptop.type("cd site && holdfast run wiki.yaml restart").must_be(REFUSED, "was last moved to west")
    laptop.do("cd site && sed -i 's/east: {role: active}, west: {role: standby}/east: {role: standby}, west: {role: active}/' wiki.yaml")
    laptop.do("cd site && rm -r .holdfast/wiki/* && holdfast run wiki.yaml restart")
    expect(laptop.lines("started") == ["west"] * 3, "it never starts in east again")


def clone(laptop, name):
    laptop.do(f"mkdir {name} && rm -f started")
    laptop.write(f"{name}/wiki.yaml", PLAN)
    laptop.write(f"{name}/wiki.commands.yaml", COMMANDS)


def another_clone_asks(laptop):
    clone(laptop, "second")
    restart = "cd second && git init -q && holdfast run wiki.yaml restart"
    laptop.type(restart).must_be(REFUSED, "--active REGION")
    laptop.type(f"{restart} --active west").must_be(REFUSED, "has east active")
    expect(not laptop.lines("started"), "nothing starts on a guess")
    laptop.do(f"{restart} --active east")
    laptop.do(restart)
    laptop.do("cp -a second copied")
    laptop.type(restart.replace("second", "copied")).must_be(REFUSED, "--active REGION")
    laptop.do(f"mv second moved && {restart.replace('second', 'moved')}")


def an_earlier_journal_leaves_the_checkout(laptop):
    for name, home in ("near", "$HOME/state"), ("far", "$HOME/other-disk"):
        clone(laptop, name)
        laptop.do(f"mkdir -p {home}")
        if name == "far":
            programs.run("mount", "-t", "tmpfs", "tmpfs", laptop.file("other-disk"))
        there = f"cd {name} && export XDG_STATE_HOME={home} &&"
        laptop.do(f"{there} holdfast run wiki.yaml move --to west --source-stopped east && git init -q && git add wiki.*")
        laptop.do(f"{there} holdfast run wiki.yaml restart && test -L .holdfast/wiki && git clean -qxfd && holdfast run wiki.yaml restart")
        expect("wiki-3" in laptop.do(f"{there} holdfast executions list --plan wiki.yaml"), "its history has moved whole")
        expect(laptop.lines("started") == ["west"] * 3, "and so has the active region")
