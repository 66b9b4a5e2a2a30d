"""backup, drill, restore, undo and status on a host with one plan; the commands for Holdfast's own data change nothing."""

import json

from testbed.suites.standalone.laptop import Terminal
from testbed.support import programs
from testbed.support.answer import DONE, FAILED, REFUSED, USAGE, expect

SECONDS = 50


def run(laptop):
    for place in "/var/backups", "/var/tmp", "/run":
        programs.run("mount", "-t", "tmpfs", "tmpfs", place)
    laptop.user = "root"
    laptop.do("mkdir uploads && echo first >uploads/note")
    laptop.do("holdfast init --repository /var/backups/shop --application shop --files uploads --allow-local --backup-only")
    laptop.type("holdfast undo --plan shop.yaml").must_be(FAILED, "nothing to undo")
    laptop.write(f"{laptop.directory}/bin/systemctl", "#!/bin/sh\n", 0o755)
    laptop.do("mkdir -p /run/systemd/system && holdfast schedule install shop.yaml && echo second >uploads/note")
    taken = json.loads(laptop.do("cd / && holdfast backup --output json"))
    expect([(one["backup"], one["summary"].split()[0]) for one in taken] == [("files", "took")], taken)
    laptop.type("cd / && holdfast drill").must_be(DONE)
    laptop.type("cd / && holdfast status").must_be(DONE, "shop")
    laptop.do("echo damage >uploads/note")
    other_commands_change_nothing(laptop)
    a_restore_asks_and_can_be_undone(laptop)


def other_commands_change_nothing(laptop):
    for words in "backup shop", "backup take shop", "backup verify shop", "restore shop --reason lost", "restore shop.yaml --reason lost --replace":
        laptop.type(f"holdfast {words}").must_be(USAGE, f"holdfast control-plane {words}")
    laptop.do("mkdir staging && cp shop.yaml shop.commands.yaml staging")
    expect(laptop.type("cd staging && holdfast restore --to latest").code != DONE, "beside another plan, this one is not assumed")
    laptop.type("holdfast restore --to latest --dry-run").must_be(DONE, "nothing is changed")
    expect(laptop.read("uploads/note") == "damage\n", "production is as it was")


def a_restore_asks_and_can_be_undone(laptop):
    for command, question, answer, code, note in [
        ("restore --to latest", "Replace the data of shop?", "no", REFUSED, "damage"),
        ("restore --to latest", "Replace the data of shop?", "yes", DONE, "second"),
        ("undo", "Undo the restore", "yes", DONE, "damage"),
    ]:
        terminal = Terminal(laptop, f"env --chdir / holdfast {command}")
        terminal.answer(question, f"{answer}\n")
        terminal.end().must_be(code, "steps:")
        expect(laptop.read("uploads/note") == f"{note}\n", f"after {answer} to {command}, production has {note}")
    expect(laptop.type("holdfast undo").code != DONE and laptop.read("uploads/note") == "damage\n", "a second undo changes nothing")
