"""backup, drill, restore, undo and status on a host with one plan; the commands for Holdfast's own data change nothing."""

import json

from testbed.suites.standalone.laptop import Terminal
from testbed.support import programs
from testbed.support.answer import DONE, FAILED, REFUSED, USAGE, expect

SECONDS = 80


def run(laptop):
    for place in "/var/backups", "/var/tmp", "/run":
        programs.run("mount", "-t", "tmpfs", "tmpfs", place)
    laptop.user = "root"
    laptop.do("mkdir uploads && echo first >uploads/note")
    laptop.do("holdfast init --repository /var/backups/shop --application shop --files uploads --allow-local --backup-only")
    laptop.type("holdfast undo --plan shop.yaml").must_be(FAILED, "nothing to undo")
    laptop.write(f"{laptop.directory}/bin/systemctl", "#!/bin/sh\n", 0o755)
    laptop.do("mkdir -p /run/systemd/system && holdfast schedule install shop.yaml && echo second >uploads/note")
    laptop.do("mkdir -m 750 'uploads/a [1]' && echo logo >'uploads/a [1]/logo' && echo icon >'uploads/a [1]/icon'")
    taken = json.loads(laptop.do("cd / && holdfast backup --output json"))
    expect([(one["backup"], one["summary"].split()[0]) for one in taken] == [("files", "took")], taken)
    laptop.type("cd / && holdfast drill").must_be(DONE)
    laptop.type("cd / && holdfast status").must_be(DONE, "shop")
    laptop.do("echo damage >uploads/note")
    other_commands_change_nothing(laptop)
    a_restore_asks_and_can_be_undone(laptop)
    one_file_comes_back_alone(laptop)
    leftovers_are_deleted_only_on_request(laptop)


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


def one_file_comes_back_alone(laptop):
    laptop.do("rm -r 'uploads/a [1]'")
    laptop.type("holdfast restore --to latest --file /etc/passwd").must_be(USAGE, "cannot be restored alone")
    laptop.type("holdfast restore --to latest --file uploads/typo").must_be(FAILED, "does not have")
    laptop.type("holdfast restore --to latest --file 'uploads/a [1]/logo'").must_be(DONE, "only the file")
    expect(laptop.do("cd uploads && cat note */* && stat -c %a */").split() == ["damage", "logo", "750"], "only that file is back")
    laptop.type("holdfast undo").must_be(DONE)
    expect(laptop.do("find uploads -type f").split() == ["uploads/note"], "the file is gone again")


def leftovers_are_deleted_only_on_request(laptop):
    kept = json.loads(laptop.do("cd / && holdfast discard --output json"))
    expect(not kept["deleted"] and len(kept["remaining"]) == 2, kept)
    laptop.type("holdfast discard --delete-kept").must_be(DONE, "deleted")
    expect(laptop.do("cat uploads*/note && ls -d uploads*").split() == ["damage", "uploads"], "only production is left")
    laptop.type("holdfast expire --dry-run").must_be(DONE, "files: ")
    found = json.loads(laptop.do("holdfast recover .holdfast/shop/recovery-sheet.yaml --dry-run --output json 2>/dev/null"))
    expect([one["application"] for one in found["applications"]] == ["shop"], found)
