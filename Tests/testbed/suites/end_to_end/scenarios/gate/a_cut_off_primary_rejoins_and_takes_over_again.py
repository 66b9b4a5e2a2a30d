"""The region with the PostgreSQL primary is partitioned, and the other one takes over.

The old primary's last write precedes the new one's first, and it is left with diverged transactions. With an operator's approval
it saves them to a file and rejoins as a standby, then takes over in a planned move.
"""

import re
import time
from pathlib import Path

from testbed.clients.orders import orders
from testbed.clusters.printshop.cluster import PLAN
from testbed.clusters.printshop.plans import with_planned_moves, with_promotion
from testbed.clusters.printshop.postgres import Postgres, begin, looked_at
from testbed.clusters.printshop.world import World
from testbed.hosts import network
from testbed.hosts.regions import APPLICATION, EAST, WEST
from testbed.support.answer import DONE, REFUSED, expect

SECONDS = 70
# Only orders from the west have such numbers.
WESTERN = 1_000_000


def run(testbed: World) -> None:
    postgres = begin(testbed, with_planned_moves(with_promotion(looked_at(PLAN))))
    # Each reaches the server of its own region, even while the network between them is cut.
    east = postgres.start_customer("customer-east", EAST, EAST)
    west = postgres.start_customer("customer-west", WEST, WEST, first=WESTERN)
    testbed.wait_for("orders to be taken in the east", lambda: len(orders(east)) > 100)
    expect(not orders(west), "the standby takes none")
    testbed.prove(a_partition_leaves_no_two_primaries, east, west)
    testbed.prove(an_old_primary_rejoins_and_keeps_its_writes, postgres, west)
    testbed.prove(it_takes_over_again_by_a_planned_move, postgres, east, west)


def a_partition_leaves_no_two_primaries(testbed: World, east: Path, west: Path) -> None:
    cut = time.time()
    network.cut_off(EAST)
    first = testbed.wait_for("orders to be taken in the west", lambda: orders(west))[0]
    testbed.expect_move(WEST, cut)
    committed, _ = testbed.recorded("failover.epochCommitted", cut)
    late = [one for one in orders(east) if one.asked > committed]
    expect(not late, f"the east takes nothing that was asked for after the epoch had moved: {late[:3]}")
    expect(first.taken > committed, "nor does the west take anything before")
    last = orders(east)[-1]

    joined = time.time()
    network.join(EAST)
    testbed.wait_for("its region to be healthy", lambda: testbed.verdicts().get(EAST.name) == "healthy")
    expect(orders(east)[-1] == last, "the old primary takes nothing when it is back")
    testbed.expect_fenced(EAST, joined)
    denied = testbed.wait_for("its agents to have seen the database", lambda: refusal(testbed, "follows no other server"))
    expect("rejoin" in denied and "dataLoss" in denied, f"a move back is refused, and the refusal says what to do: {denied}")
    print(f"last asked for in the east {last.asked - cut:.2f} s after the cut, first taken in the west {first.taken - cut:.2f} s")


def an_old_primary_rejoins_and_keeps_its_writes(testbed: World, postgres: Postgres, west: Path) -> None:
    parted = testbed.wait_for("operators to see where both parted", lambda: testbed.ask("objectives")[0]["divergences"])[0]
    expect(parted["region"] == EAST.name and parted["loneBytes"] > 0, f"the east has more than the west: {parted}")
    alone = postgres.kept(EAST) - postgres.kept(WEST)
    expect(alone, "the old primary has writes that the new one lacks")

    agent, config = testbed.cluster.binaries / "holdfast-agent", testbed.directory / f"{EAST.agents[0]}.yaml"
    refusal, printed = postgres.rejoin(EAST, agent, config)
    count = f"{len(alone)} transaction{'s exist' if len(alone) > 1 else ' exists'} only here"
    expect(count in refusal, f"nothing is replaced before an operator has read how much it is: {refusal}")
    expect(output(printed, "lone_commits") == str(len(alone)), f"{len(alone)} writes are only there: {printed}")
    expect(output(printed, "fork") == parted["fork"], f"they parted where it was said, {parted}: {printed}")
    expect(output(printed, "method") == "rewind", f"not everything is copied: {printed}")
    rows = Path(f"{output(printed, 'kept')}.sql").read_text()
    expect(all(f"'{number}'" in rows for number in alone), f"these writes are in a file: {rows[:2000]}")
    taken = {one.number for one in orders(west)}
    testbed.wait_for("the east to have what the west has taken", lambda: taken <= postgres.kept(EAST))
    expect(not alone & postgres.kept(EAST), "these writes are gone from it")


def it_takes_over_again_by_a_planned_move(testbed: World, postgres: Postgres, east: Path, west: Path) -> None:
    testbed.wait_for("home to be ready", lambda: testbed.dry_run("failback").code == DONE)
    moved = time.time()
    testbed.order("failback", APPLICATION, reason="back home").must_be(DONE)
    testbed.expect_move(EAST, moved)
    rejoined = testbed.step(testbed.record("execution.ended", since=moved)["execution"], "rejoin")["outputs"]
    expect(rejoined["timeline"] == "3", f"the west follows the east: {rejoined}")
    expect({one.number for one in orders(west)} <= postgres.kept(EAST), "the east has every write that the west has taken")
    taken = testbed.wait_for("orders to be taken in the east", lambda: {one.number for one in orders(east) if one.asked > moved})
    testbed.wait_for("the west to have what the east takes", lambda: taken <= postgres.kept(WEST))


def refusal(testbed: World, words: str) -> str | None:
    answer = testbed.dry_run("failback")
    return answer.text if answer.code == REFUSED and words in answer.text else None


def output(text: str, name: str) -> str:
    found = re.search(rf"^::output {name}=(.*)$", text, re.MULTILINE)
    return found[1] if found else ""
