"""Members of etcd that a failover needs are cut off from each other, or dead: `ready` and a page say so beforehand, and the page about
the lost quorum names them with the dead region."""

from testbed.clusters.printshop.cluster import PLAN
from testbed.clusters.printshop.pages import make_pager, with_webhook
from testbed.hosts.network import clear, in_network, obstruct
from testbed.hosts.regions import APPLICATION, EAST, WEST, WITNESS
from testbed.services.pager import Pager
from testbed.suites.lab.etcd import PEER_PORT
from testbed.suites.lab.lab import Lab
from testbed.support.answer import DONE, NO_LEADER, expect

SECONDS = 200


def run(lab: Lab) -> None:
    pager = make_pager(lab.directory, listens=False)
    lab.begin(with_webhook(lab.with_long_leases(PLAN)))
    with in_network(WITNESS.network):
        pager.listen()
    wait_until_ready(lab)
    lab.prove(members_that_only_reach_the_active_region_are_found)
    lab.prove(a_dead_member_is_paged_and_resolved, pager)
    lab.prove(the_page_without_a_quorum_names_members_and_region, pager)


def wait_until_ready(lab: Lab) -> None:
    lab.wait_for("ready to say yes", lambda: lab.operate("ready").code == DONE)


def wait_for_obstacle(lab: Lab, words: str) -> None:
    def is_named() -> bool:
        answer = lab.operate("ready")
        return answer.code != DONE and words in answer.text

    lab.wait_for(f"ready to say that {words}", is_named)


def members_that_only_reach_the_active_region_are_found(lab: Lab) -> None:
    """Both follow the leader in the active region, and serve every request."""
    members = {one["region"]: one["id"] for one in lab.ask("controllers")["storeMembers"]}
    if (leader := lab.wait_for("a leader of etcd", lambda: lab.etcd.leader)) is not EAST:
        lab.etcd.control("move-leader", members[EAST.name], region=leader)
    obstruct(WEST, f"input ip saddr {WITNESS.address} tcp dport {PEER_PORT}", f"output ip daddr {WITNESS.address} tcp dport {PEER_PORT}")
    wait_for_obstacle(lab, "are not connected")
    clear(WEST)
    wait_until_ready(lab)


def a_dead_member_is_paged_and_resolved(lab: Lab, pager: Pager) -> None:
    words = f"etcd member {lab.etcd.name(WITNESS)} in {WITNESS.name} does not answer"
    lab.units.kill(lab.etcd.name(WITNESS))
    wait_for_obstacle(lab, words)
    states = {one["region"]: one["state"] for one in lab.ask("controllers")["storeMembers"]}
    expect(states == {EAST.name: "healthy", WEST.name: "healthy", WITNESS.name: "unreachable"}, f"controllers shows it: {states}")
    lab.wait_for("the page", lambda: pager.find(words))
    lab.units.start(lab.etcd.name(WITNESS))
    lab.wait_for("its resolution", lambda: pager.find("every etcd member is healthy"))
    wait_until_ready(lab)


def the_page_without_a_quorum_names_members_and_region(lab: Lab, pager: Pager) -> None:
    lab.units.kill(lab.etcd.name(WITNESS))
    lab.kill(EAST)
    details = " ".join(lab.wait_for("the page", lambda: pager.find("no decisions possible")).details)
    for words in f"in {WITNESS.name} does not answer", f"in {EAST.name} does not answer", f"{EAST.name} is down or cut off":
        expect(words in details, f"the page says that {words}: {details}")
    refusal = lab.cluster.tool.try_once("failover", APPLICATION, "--reason", "a scenario", "--no-follow")
    expect(refusal.code == NO_LEADER and "etcd has no quorum" in refusal.error, f"a failover is refused for the quorum: {refusal.error}")
    lab.units.start(lab.etcd.name(WITNESS))
    lab.wait_for_orders(WEST)
