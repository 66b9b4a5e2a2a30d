"""What wakes people. Each function causes one trouble, names what the page and `holdfast status` have to say, and follows them."""

import re
import time
from datetime import UTC, datetime

from testbed.clients.writes import writes
from testbed.suites.incidents.runner import CAN, CANNOT, MAYBE, Night
from testbed.suites.variants.rules import hold
from testbed.support.answer import REFUSED

DEPLOY = "#!/bin/sh\nls /srv/templates.tar\n"


def a_hook_fails_in_a_failover(night: Night) -> None:
    night.draft()
    night.cluster.add_hook("deploy", DEPLOY)
    night.begin()
    night.lose(night.cluster.east)
    night.expect_page(CANNOT, "deploy needs a person", night.away.known, "templates.tar", "skip: ")
    night.expect_status(CANNOT, night.away.known, "templates.tar", command="holdfast executions retry")
    night.away.write("/srv/templates.tar", "")
    night.type_last_line()
    night.expect_served(night.away)


def the_regions_cannot_see_each_other(night: Night) -> None:
    night.begin()
    night.cut_link()
    night.expect_page(CAN, "gets no writes", "cannot reach each other", "does not answer")
    night.expect_status(CAN, "cannot reach each other", "transactions", "nothing happens by itself")
    night.type_last_line()
    night.mend_link()
    night.expect_well()


def a_region_dies_with_orders_of_its_own(night: Night) -> None:
    night.draft()
    night.cluster.plan["objectives"]["rpo"] = "15s"
    night.begin()
    night.cut_link()
    cut = time.monotonic()
    night.cluster.wait("the loss to be too large", lambda: "would lose" in night.cluster.holdfast("ready", is_noted=False).text)
    night.lose(night.cluster.east)
    night.expect_page(CANNOT, "failover held", "nothing is lost", "transactions", "--accept-loss")
    night.expect_status(CANNOT, "held", "transactions", command="holdfast failover shop --accept-loss")
    counted = int(re.findall(r"(\d+) or more transactions", night.status)[0])
    lone = sum(one.is_taken and one.asked > cut for one in writes(night.home))
    hold(5, lone / 2 < counted < lone * 2, f"{lone} orders are only in the lost region, and status says {counted}")
    night.read.append(f"{lone} orders are only in the lost region")
    night.type_last_line()
    night.expect_served(night.away)


def the_old_region_comes_back(night: Night) -> None:
    night.begin()
    night.lose(night.cluster.east)
    night.expect_served(night.away)
    night.cluster.east.join()
    for host in night.cluster.east.hosts:
        host.boot()
    night.began = time.monotonic()
    night.expect_status(CAN, "could not fail over", "not a standby", command="holdfast-agent database rejoin")
    night.type_last_line(night.home)
    night.expect_well()


def a_colleague_has_frozen_everything(night: Night) -> None:
    night.begin()
    night.cluster.holdfast("freeze --reason 'network maintenance'")
    night.lose(night.cluster.east)
    night.expect_page(CANNOT, "ada has frozen it: network maintenance", "holdfast unfreeze")
    night.expect_status(CANNOT, "held", "network maintenance", command="holdfast unfreeze")
    night.type_last_line()
    night.expect_served(night.away)


def the_dns_key_was_exchanged(night: Night) -> None:
    night.begin()
    night.cluster.names.make_key()
    night.cluster.names.host.do("systemctl reload named")
    night.expect_page(CAN, "BADSIG")
    night.expect_status(CAN, "could not fail over", "BADSIG")
    night.type_last_line()
    night.cluster.copy_dns_key()
    night.expect_well()


def only_the_database_is_dead(night: Night) -> None:
    night.begin()
    night.home.do(f"systemctl stop {night.servers.unit}")
    night.expect_page(CANNOT, "db down", night.home.known, f"systemctl start {night.servers.unit}", "nothing happens by itself")
    night.expect_status(CANNOT, "db down", "nothing happens by itself", command="holdfast failover")
    night.type_last_line()
    night.expect_served(night.away)


def the_disk_of_the_standby_is_full(night: Night) -> None:
    night.cluster.install_hosts()
    night.away.add_disk("/var/lib/postgresql", 200, "postgres")
    night.day.make_servers()
    night.cluster.draft_files()
    night.begin()
    night.away.fill("/var/lib/postgresql")
    night.servers.sql(night.home, "CREATE TABLE large AS SELECT generate_series(1, 1000000)")
    night.expect_page(CAN, "the disk of /var/lib/postgresql", night.away.known)
    night.expect_status(CAN, "could not fail over", "the disk of /var/lib/postgresql")
    night.type_last_line()
    night.away.do(f"rm /var/lib/postgresql/other.log; mount -o remount,size=600m /var/lib/postgresql; systemctl start {night.servers.unit}")
    night.expect_well()


def the_clock_of_the_controller_is_an_hour_ahead(night: Night) -> None:
    night.begin()
    controller = night.cluster.controller
    controller.set_clock("holdfast-controller", 3600)
    controller.do("systemctl restart holdfast-controller")
    night.expect_page("Customers", "clock")
    night.expect_status(CAN, "could not fail over", "clock")
    controller.set_clock("holdfast-controller", 0)
    controller.do("systemctl restart holdfast-controller")
    night.expect_well()


def the_certificate_of_an_agent_has_expired(night: Night) -> None:
    night.begin()
    cluster = night.cluster
    cluster.desk.write("/srv/clock.so", "")
    cluster.controller.set_clock("holdfast-controller", 0)
    cluster.desk.file("/srv/clock.so").write_bytes(cluster.controller.file("/etc/clock.so").read_bytes())
    cluster.desk.set_variables(LD_PRELOAD="/srv/clock.so", CLOCK_AHEAD=str(-2 * 86400))
    cluster.renew_certificate(night.home, days=1)
    cluster.desk.set_variables(LD_PRELOAD="")
    night.home.do("systemctl restart holdfast-agent")
    night.expect_page("Customers", "expired", night.home.known, "--renew")
    night.expect_status("Customers", "expired", command="holdfast pki issue agent")
    night.type_last_line(directory="acme")
    for end in "crt", "key":
        issued = f"/srv/acme/pki/issued/agent-{cluster.east.name}-{night.home.known}.{end}"
        night.home.write(f"/etc/holdfast/agent.{end}", cluster.desk.read(issued))
    night.home.do("systemctl reload holdfast-agent")
    night.expect_served(night.home)


def the_only_controller_dies(night: Night) -> None:
    night.begin()
    night.cluster.controller.do("kill -KILL $(cat /run/holdfast-controller.pid)")
    night.cluster.wait("the fences to close", lambda: night.cluster.customer.last[1] < time.monotonic() - 2)
    night.expect_status(MAYBE, "no controller answers", "fences close", command="systemctl start holdfast-controller")
    night.type_last_line(night.cluster.controller)
    night.expect_served(night.home)


def a_bad_release_answers_with_errors(night: Night) -> None:
    night.begin()
    night.home.do("sed -i 's/200 OK/500 No/' /etc/shop.json && systemctl restart shop")
    night.expect_page(CANNOT, "500", "was something deployed")
    night.expect_served(night.away)
    night.began = time.monotonic()
    night.expect_status(CAN, "could not fail over", "500")


def an_old_plan_is_applied_during_an_outage(night: Night) -> None:
    night.begin()
    cluster = night.cluster
    cluster.holdfast("freeze --reason 'network maintenance'")
    night.lose(cluster.east)
    night.expect_page(CANNOT, "failover held")
    runbook = cluster.plan["scenarios"]["region-failure"]["runbook"]
    del runbook[0], runbook[0]["needs"]
    refusal = cluster.apply_plan().must_be(REFUSED, "no longer promotes the database main", "--override during-outage")
    night.note("plan apply", time.monotonic(), refusal.error)
    night.expect_status(CANNOT, "held", command="holdfast unfreeze")
    night.type_last_line()
    night.expect_served(night.away)


def the_plan_asks_before_it_moves(night: Night) -> None:
    night.draft()
    night.cluster.plan["scenarios"]["region-failure"]["mode"] = "approval"
    night.begin()
    night.lose(night.cluster.east)
    night.expect_page(CANNOT, "no: nothing is lost", "yes: go on in us-west-2")
    night.expect_status(CANNOT, "waits for your answer", command="holdfast approve")
    night.type_last_line()
    night.expect_served(night.away)


def the_password_for_replication_has_expired(night: Night) -> None:
    night.begin()
    end = "SELECT pg_terminate_backend(pid) FROM pg_stat_replication"
    night.servers.sql(night.home, f"ALTER ROLE rejoin VALID UNTIL '{datetime.now(UTC).date()}'; {end}")
    night.expect_page(CAN, "gets no writes", "password authentication failed")
    night.expect_status(CAN, "gets no writes", "password authentication failed")
    night.type_last_line()
    night.servers.sql(night.home, "ALTER ROLE rejoin VALID UNTIL 'infinity'")
    night.expect_well()


def the_certificate_for_replication_has_expired(night: Night) -> None:
    cluster, servers = night.cluster, night.servers
    cluster.install_hosts()
    cluster.create_servers()
    servers.use_certificate(valid := cluster.make_certificate())
    cluster.start_primary()
    servers.start_standby()
    cluster.draft_files()
    night.begin()
    servers.use_certificate(cluster.make_certificate(clock="faketime -f -40d"))
    servers.sql(night.home, "SELECT pg_reload_conf(), pg_terminate_backend(pid) FROM pg_stat_replication")
    night.expect_page(CAN, "gets no writes", "certificate verify failed")
    night.expect_status(CAN, "gets no writes", "certificate verify failed")
    night.type_last_line()
    servers.use_certificate(valid)
    servers.sql(night.home, "SELECT pg_reload_conf()")
    night.expect_well()


def the_slot_of_the_standby_is_gone(night: Night) -> None:
    night.begin()
    night.servers.sql(night.away, "ALTER SYSTEM SET primary_slot_name = 'west'; SELECT pg_reload_conf()")
    night.expect_page(CAN, "gets no writes", "its source lacks replication slot west")
    night.expect_status(CAN, "pg_create_physical_replication_slot")
    night.servers.sql(night.home, re.findall(r"run (SELECT \S+) there", night.status)[0])
    night.expect_well()


def the_standby_region_dies(night: Night) -> None:
    night.draft()
    night.cluster.plan["objectives"]["rpo"] = "15s"
    night.begin()
    night.lose(night.cluster.west)
    night.expect_status(CAN, "could not fail over", "us-west-2 is failed")
    night.type_last_line()
    night.expect_page(CAN, "the standby: us-west-2 has failed")


def a_failover_was_aborted(night: Night) -> None:
    night.draft()
    night.cluster.add_hook("deploy", DEPLOY)
    night.begin()
    night.lose(night.cluster.east)
    night.expect_status(CANNOT, "abort: ", command="holdfast executions retry")
    night.cluster.holdfast("executions abort shop-1 --reason 'a slip'")
    night.expect_page(CANNOT, "aborted", "--to us-west-2")
    night.expect_status(CANNOT, "not finished", command="holdfast failover shop --to us-west-2")
    night.away.write("/srv/templates.tar", "")
    night.type_last_line()
    night.expect_served(night.away)


def the_database_was_made_read_only(night: Night) -> None:
    night.begin()
    night.servers.sql(night.home, "ALTER SYSTEM SET default_transaction_read_only = on; SELECT pg_reload_conf()")
    night.expect_page(CANNOT, "read-only", "nothing happens by itself")
    night.expect_status(CANNOT, "read-only", "repair us-east-1")
    night.servers.sql(night.home, "ALTER SYSTEM RESET default_transaction_read_only; SELECT pg_reload_conf()")
    night.expect_served(night.home)


def the_agent_beside_the_database_is_killed(night: Night) -> None:
    night.begin()
    night.home.do("kill -KILL $(cat /run/holdfast-agent.pid)")
    night.expect_page("Customers", night.home.known)
    night.expect_status("Customers", f"agent {night.home.known} is silent", command="systemctl start holdfast-agent")
    night.type_last_line(night.home)
    night.expect_served(night.home)
