"""Holdfast dumps a busy database into restic, in whichever region is active, and copies each backup to the other region."""

import json
import re
import shlex
import time
from pathlib import Path

from testbed.clients.orders import orders
from testbed.clusters.printshop.cluster import PLAN
from testbed.clusters.printshop.pages import make_pager, with_webhook
from testbed.clusters.printshop.plans import changed, with_promotion
from testbed.clusters.printshop.postgres import CHECKS, Postgres, looked_at
from testbed.clusters.printshop.world import World
from testbed.hosts import network
from testbed.hosts.host import RegionHost
from testbed.hosts.regions import APPLICATION, EAST, SERVING, WEST, Region, other
from testbed.services.pager import Pager
from testbed.services.postgres import BIN
from testbed.services.restic import PASSWORD, create_repository
from testbed.support import programs
from testbed.support.answer import DONE, Answer, expect

SECONDS = 160
# In seconds. No backup gets that old, so only a failed one can page.
RPO = 600
# With these rows, the load hardly changes the size of a dump.
SHOP = """
CREATE DATABASE shop;
\\connect shop
CREATE TABLE orders (number bigint PRIMARY KEY);
INSERT INTO orders SELECT generate_series(-20000, -1);
"""
CHECK = "  backups: {uses: backup, with: {backup: main}, every: 2s, timeout: 20s}\n"
SCENARIO = """scenarios:
  extra-backup:
    runbook:
      - {id: take, uses: backup.take, with: {region: "{{target}}", backup: main}, timeout: 2m, outputs: [backup]}
"""
SUCCEEDED, FAILED = "backup succeeded", "backup failed"
PAGE = "fail the check backups"


def run(testbed: World) -> None:
    testbed.build()
    pager, postgres = make_pager(testbed.directory), Postgres(testbed)
    postgres.ask(EAST, SHOP)
    testbed.cluster.make_files({})
    for region in SERVING:
        configure(testbed, region, scratch=postgres.directory)
    testbed.start_programs()
    plan = with_promotion(looked_at(testbed.with_long_leases(PLAN), RPO, CHECKS + CHECK))
    testbed.apply_plan(changed(with_webhook(plan), "scenarios:\n", SCENARIO))
    postgres.start_customer("customer-east", EAST, EAST, database="shop")
    western = postgres.start_customer("customer-west", WEST, WEST, first=1_000_000, database="shop")
    wait_for_backup(testbed, EAST, since=0)
    testbed.watch_until_ready()

    testbed.prove(only_the_active_region_takes_backups)
    verified = testbed.prove(the_copy_passes_a_restore_test)
    later = testbed.prove(a_runbook_takes_a_backup)
    testbed.prove(a_lost_copy_pages_and_resolves, pager)
    moved = testbed.prove(backups_follow_a_failover, western)
    testbed.prove(the_deposed_host_adds_no_backup, postgres, moved)
    testbed.prove(retention_keeps_the_verified_backup, verified, later)


def only_the_active_region_takes_backups(testbed: World) -> None:
    wait_for_backup(testbed, EAST, since=time.time())
    expect_newest_in_both(testbed, testbed.application()["epoch"])
    expect_passive(testbed, WEST, since=0)


def the_copy_passes_a_restore_test(testbed: World) -> str:
    text = backup(testbed, WEST, "test", "--query", "SELECT count(*) FROM orders WHERE number > 0").must_be(DONE).text
    names = re.findall(r"^::output backup=(.+)$", text, re.MULTILINE)
    expect(names and "retention will not know" not in text, f"the test marks a backup as verified: {text}")
    return names[0]


def a_runbook_takes_a_backup(testbed: World) -> str:
    began, before = time.time(), epochs(testbed, EAST)
    testbed.order("run", APPLICATION, "extra-backup").must_be(DONE)
    name = testbed.step(testbed.record("execution.ended", since=began)["execution"], "take")["outputs"]["backup"]
    expect(name not in before and all(name in epochs(testbed, one) for one in SERVING), f"{name} is new, and in both regions")
    return name


def a_lost_copy_pages_and_resolves(testbed: World, pager: Pager) -> None:
    # The check may have paged before the first backup.
    testbed.wait_for("no page about backups to be open", lambda: not any(PAGE in one.text for one in pager.unresolved))
    earlier = len(pager.pages)
    # restic would recreate a path that is merely missing.
    link_copy(testbed, EAST, Path("/dev/null"))
    page = testbed.wait_for("a page", lambda: next((one for one in pager.pages[earlier:] if PAGE in one.text), None))
    expect("the last backup.take failed" in page.text and EAST.name in page.text, f"the page names the cause: {page.text}")
    expect(max(epochs(testbed, EAST)) not in epochs(testbed, WEST), "a backup is taken although it cannot be copied")

    repaired = time.time()
    link_copy(testbed, EAST, repository(testbed, WEST))
    wait_for_backup(testbed, EAST, since=repaired)
    expect_newest_in_both(testbed, testbed.application()["epoch"])
    testbed.wait_for("the page to be resolved", lambda: all(one.key != page.key for one in pager.unresolved))


def backups_follow_a_failover(testbed: World, western: Path) -> float:
    old, cut = testbed.application()["epoch"], time.time()
    expect_passive(testbed, WEST, since=0)
    # Both repositories stay within its reach, so nothing but the end of its lease stops it.
    network.cut_off(EAST)
    testbed.expect_move(WEST, cut)
    testbed.wait_for("writes in the west", lambda: orders(western))
    wait_for_backup(testbed, WEST, since=cut)
    expect_newest_in_both(testbed, old + 1)
    return time.time()


def the_deposed_host_adds_no_backup(testbed: World, postgres: Postgres, moved: float) -> None:
    before, epoch = epochs(testbed, EAST), testbed.application()["epoch"]
    network.join(EAST)
    testbed.wait_until_connected()
    expect(postgres.ask(EAST, "SELECT pg_is_in_recovery()") == "f", "its server is still a primary")
    # Its own backup has long been due, so it would start immediately.
    wait_for_backup(testbed, WEST, since=time.time() + 5)
    expect_passive(testbed, EAST, since=moved)
    for region in SERVING:
        added = {name: number for name, number in epochs(testbed, region).items() if name not in before}
        expect(set(added.values()) == {epoch}, f"all new backups in {region.name} are of epoch {epoch}: {added}")


def retention_keeps_the_verified_backup(testbed: World, verified: str, later: str) -> None:
    testbed.wait_for(f"{later} to be deleted in both regions", lambda: all(later not in epochs(testbed, one) for one in SERVING))
    for region in SERVING:
        kept = sorted(epochs(testbed, region))
        expect(kept[:1] == [verified], f"{verified} is the oldest backup in {region.name}: {kept}")
    backup(testbed, WEST, "expire", "--dry-run").must_be(DONE, f"{verified}  the last to pass a drill")


def configure(testbed: World, region: Region, scratch: Path) -> None:
    """Creates the region's repository, and adds the backups to the agent on the database's host."""
    own, password = repository(testbed, region), testbed.directory / "restic.password"
    password.touch(0o600)
    password.write_text(PASSWORD)
    own.mkdir()
    create_repository(own)
    copy = link_copy(testbed, region, repository(testbed, other(region)))
    access = {"password_file": password, "environment": {"RESTIC_CACHE_DIR": f"{own}.cache"}}
    main = {
        "restic": {"repository": own} | access,
        "restore": {"replaces": "main", "database": "shop", "programs": BIN, "scratch": scratch},
        "take": {"every": "15s", "copies": [{"repository": copy} | access], "retention": {"within": "20s"}, "allow_local": True},
    }
    with (testbed.directory / f"{region.agents[0]}.yaml").open("a") as file:
        file.write(f"backups: {json.dumps({'main': main}, default=str)}\n")


def repository(testbed: World, region: Region) -> Path:
    return testbed.directory / f"{region.name}.restic"


def link_copy(testbed: World, region: Region, target: Path) -> Path:
    """A region reaches its copy through a link, which stands in for a network mount."""
    link = testbed.directory / "new.copy"
    link.symlink_to(target)
    return link.replace(testbed.directory / f"{region.name}.copy")


def epochs(testbed: World, region: Region) -> dict[str, int]:
    """The epoch of each complete backup in the region's repository, according to restic. Their names sort by time."""
    listing = programs.run("restic", "--no-lock", "--no-cache", "-r", repository(testbed, region),
                           "-p", testbed.directory / "restic.password", "snapshots", "--json", "--tag=holdfast-manifest")
    manifests = [dict(tag.split("=", 1) for tag in one["tags"] if "=" in tag) for one in json.loads(listing) or []]
    return {one["backup"]: int(one["epoch"]) for one in manifests}


def backup(testbed: World, region: Region, verb: str, *options: str) -> Answer:
    agent, config = testbed.cluster.binaries / "holdfast-agent", testbed.directory / f"{region.agents[0]}.yaml"
    return RegionHost(region).type(shlex.join([str(agent), "backup", verb, "main", *options, "--config", str(config)]))


def wait_for_backup(testbed: World, region: Region, since: float) -> None:
    """Until a scheduled backup ends after that time, with its copy and retention."""
    units, agent = testbed.cluster.units, region.agents[0]
    try:
        testbed.wait_for(f"a backup in {region.name}", lambda: any(at > since for at in units.said(agent, SUCCEEDED)))
    except programs.Failure as failure:
        errors = [line for line in testbed.cluster.program(agent).log.read_text().splitlines() if FAILED in line]
        raise programs.Failure("\n".join([*errors[-2:], str(failure)])) from failure


def expect_newest_in_both(testbed: World, epoch: int) -> None:
    name, found = max((epochs(testbed, EAST) | epochs(testbed, WEST)).items())
    expect(found == epoch, f"{name} is of epoch {epoch}, not {found}")
    testbed.wait_for(f"{name} to be in both regions", lambda: all(name in epochs(testbed, one) for one in SERVING))


def expect_passive(testbed: World, region: Region, since: float) -> None:
    """Its agent has attempted no backup since then, and refuses a manual one."""
    notes = testbed.cluster.units.notes(region.agents[0])
    attempts = [message for at, message in notes if at > since and message in (SUCCEEDED, FAILED)]
    expect(not attempts, f"{region.name} schedules no backup: {attempts}")
    for options in [], ["--take-over"]:
        answer = backup(testbed, region, "take", *options)
        expect(answer.code != DONE and "is not active on this host" in answer.text + answer.error, f"it is refused: {answer}")
