"""Each function causes one incident, checks the page and `holdfast status`, and follows their instructions."""

import re
import time
from datetime import UTC, datetime

from testbed.clients.writes import writes
from testbed.suites.incidents import renewal
from testbed.suites.incidents.runner import CAN, CANNOT, MAYBE, Incident
from testbed.suites.variants.rules import hold
from testbed.support.answer import REFUSED

DEPLOY = "#!/bin/sh\nls /srv/templates.tar\n"
#: In seconds: twice the plan's lease.
BEYOND_LEASE = 10


def a_hook_fails_in_a_failover(incident: Incident) -> None:
    incident.draft()
    incident.cluster.add_hook("deploy", DEPLOY)
    incident.begin()
    incident.lose(incident.cluster.east)
    incident.expect_page(CANNOT, "deploy needs an operator", incident.away.known, "templates.tar", "skip: ")
    incident.expect_status(CANNOT, incident.away.known, "templates.tar", command="holdfast executions retry")
    incident.away.write("/srv/templates.tar", "")
    incident.type_last_line()
    incident.expect_served(incident.away)


def the_regions_cannot_see_each_other(incident: Incident) -> None:
    incident.begin()
    incident.cut_link()
    incident.expect_page(CAN, "is not replicating", "cannot reach each other", "does not answer")
    incident.expect_status(CAN, "cannot reach each other", "transactions")
    incident.type_last_line()
    incident.restore_link()
    incident.expect_well()


def a_region_dies_with_orders_of_its_own(incident: Incident) -> None:
    incident.draft()
    incident.cluster.plan["objectives"]["rpo"] = "15s"
    incident.begin()
    incident.cut_link()
    cut = time.monotonic()
    incident.cluster.wait("the loss to be too large", lambda: "would lose" in incident.cluster.holdfast("ready", is_noted=False).text)
    # Transactions are counted only if most of the loss was observed. With this plan, up to 19 s follow the last sample.
    incident.cluster.wait("30 s of unreplicated writes", lambda: any(one.is_taken and one.asked > cut + 30 for one in writes(incident.home)))
    incident.lose(incident.cluster.east)
    incident.expect_page(CANNOT, "failover held", "nothing is lost", "transactions", "--accept-loss")
    incident.expect_status(CANNOT, "held", "transactions", command="holdfast failover shop --accept-loss")
    counted = int(re.findall(r"(\d+) or more transactions", incident.status)[0])
    diverged = sum(one.is_taken and one.asked > cut for one in writes(incident.home))
    hold(5, diverged / 2 < counted < diverged * 2, f"{diverged} writes are only in the lost region, and status says {counted}")
    incident.read.append(f"{diverged} writes are only in the lost region")
    incident.type_last_line()
    incident.expect_served(incident.away)


def the_old_region_comes_back(incident: Incident) -> None:
    incident.begin()
    incident.lose(incident.cluster.east)
    incident.expect_served(incident.away)
    incident.cluster.east.join()
    for host in incident.cluster.east.hosts:
        host.boot()
    incident.began = time.monotonic()
    incident.expect_status(CAN, "not ready to fail over", "not a standby", command="holdfast-agent database rejoin")
    incident.type_last_line(incident.home)
    incident.expect_well()


def a_colleague_has_frozen_everything(incident: Incident) -> None:
    incident.begin()
    incident.cluster.holdfast("freeze --reason 'network maintenance'")
    incident.lose(incident.cluster.east)
    incident.expect_page(CANNOT, "ada has frozen it: network maintenance", "holdfast unfreeze")
    incident.expect_status(CANNOT, "held", "network maintenance", command="holdfast unfreeze")
    incident.type_last_line()
    incident.expect_served(incident.away)


def the_dns_key_was_exchanged(incident: Incident) -> None:
    incident.begin()
    incident.cluster.names.make_key()
    incident.cluster.names.host.do("systemctl reload named")
    incident.expect_page(CAN, "BADSIG")
    incident.expect_status(CAN, "not ready to fail over", "BADSIG", command="holdfast ready")
    incident.cluster.copy_dns_key()
    incident.expect_well()


def only_the_database_is_dead(incident: Incident) -> None:
    incident.begin()
    incident.home.do(f"systemctl stop {incident.servers.unit}")
    start = f"systemctl start {incident.servers.unit}"
    incident.expect_page(CANNOT, "in us-east-1 is stopped", incident.home.known, start, "nothing happens automatically")
    incident.expect_status(CANNOT, "in us-east-1 is stopped", "nothing happens automatically", "holdfast failover", command=start)
    incident.type_last_line(incident.home)
    incident.expect_served(incident.home)


def the_disk_of_the_standby_is_full(incident: Incident) -> None:
    incident.cluster.install_hosts()
    incident.away.add_disk("/var/lib/postgresql", 200, "postgres")
    incident.lifecycle.make_servers()
    incident.cluster.draft_files()
    incident.begin()
    incident.away.fill("/var/lib/postgresql")
    incident.servers.sql(incident.home, "CREATE TABLE large AS SELECT generate_series(1, 1000000)")
    incident.expect_page(CAN, "the disk of /var/lib/postgresql", incident.away.known)
    incident.expect_status(CAN, "not ready to fail over", "the disk of /var/lib/postgresql", command="systemctl start")
    incident.away.do("rm /var/lib/postgresql/other.log; mount -o remount,size=600m /var/lib/postgresql")
    incident.type_last_line(incident.away)
    incident.expect_well()


def the_clock_of_the_controller_is_an_hour_ahead(incident: Incident) -> None:
    incident.begin()
    controller = incident.cluster.controller
    controller.set_clock("holdfast-controller", 3600)
    controller.do("systemctl restart holdfast-controller")
    incident.expect_page("Customers", "clock")
    incident.expect_status(CAN, "not ready to fail over", "clock")
    controller.set_clock("holdfast-controller", 0)
    controller.do("systemctl restart holdfast-controller")
    incident.expect_well()


def the_certificate_of_an_agent_has_expired(incident: Incident) -> None:
    incident.begin()
    cluster = incident.cluster
    cluster.desk.write("/srv/clock.so", "")
    cluster.controller.set_clock("holdfast-controller", 0)
    cluster.desk.file("/srv/clock.so").write_bytes(cluster.controller.file("/etc/clock.so").read_bytes())
    cluster.desk.set_variables(LD_PRELOAD="/srv/clock.so", CLOCK_AHEAD=str(-2 * 86400))
    cluster.renew_certificate(incident.home, days=1)
    cluster.desk.set_variables(LD_PRELOAD="")
    incident.home.do("systemctl restart holdfast-agent")
    incident.expect_page("Customers", "expired", incident.home.known, "--renew")
    incident.expect_served(incident.away)
    incident.expect_status(CAN, "expired", command="holdfast pki issue agent")
    incident.type_last_line(directory="acme")
    for end in "crt", "key":
        issued = f"/srv/acme/pki/issued/agent-{cluster.east.name}-{incident.home.known}.{end}"
        incident.home.write(f"/etc/holdfast/agent.{end}", cluster.desk.read(issued))
    incident.home.do("systemctl reload holdfast-agent")
    cluster.wait("its agent to reconnect", incident.lifecycle.preflight.all_are_there)


def certificates_renew_themselves_with_etcd(incident: Incident) -> None:
    renewal.run_with_short_lifetimes(incident)


def two_years_pass_unattended(incident: Incident) -> None:
    renewal.run_with_moved_clocks(incident)


def the_only_controller_dies(incident: Incident) -> None:
    incident.begin()
    incident.cluster.controller.do("kill -KILL $(cat /run/holdfast-controller.pid)")
    killed = time.monotonic()
    incident.cluster.wait("a write after the last grant has expired", lambda: incident.cluster.customer.last[1] > killed + BEYOND_LEASE)
    refused = [one for one in writes(incident.home) if one.asked > killed and not one.is_taken]
    hold(2, not refused, f"{len(refused)} writes were refused without the controller: {refused[:3]}")
    incident.expect_status(MAYBE, "no controller answers", command="systemctl start holdfast-controller")
    incident.type_last_line(incident.cluster.controller)
    incident.expect_served(incident.home)


def a_bad_release_answers_with_errors(incident: Incident) -> None:
    incident.begin()
    incident.home.do("sed -i 's/200 OK/500 No/' /etc/shop.json && systemctl restart shop")
    incident.expect_page(CANNOT, "500", "was something deployed")
    incident.expect_served(incident.away)
    incident.began = time.monotonic()
    incident.expect_status(CAN, "not ready to fail over", "500")


def an_old_plan_is_applied_during_an_outage(incident: Incident) -> None:
    incident.begin()
    cluster = incident.cluster
    cluster.holdfast("freeze --reason 'network maintenance'")
    incident.lose(cluster.east)
    incident.expect_page(CANNOT, "failover held")
    runbook = cluster.plan["scenarios"]["region-failure"]["runbook"]
    del runbook[0], runbook[0]["needs"]
    refusal = cluster.apply_plan().must_be(REFUSED, "no longer promotes the database main", "--override during-outage")
    incident.note("plan apply", time.monotonic(), refusal.error)
    incident.expect_status(CANNOT, "held", command="holdfast unfreeze")
    incident.type_last_line()
    incident.expect_served(incident.away)


def the_plan_asks_before_it_moves(incident: Incident) -> None:
    incident.draft()
    incident.cluster.plan["scenarios"]["region-failure"]["mode"] = "approval"
    incident.begin()
    incident.lose(incident.cluster.east)
    incident.expect_page(CANNOT, "no: nothing is lost", "yes: continue in us-west-2")
    incident.expect_status(CANNOT, "waiting for your approval", command="holdfast approve")
    incident.type_last_line()
    incident.expect_served(incident.away)


def the_password_for_replication_has_expired(incident: Incident) -> None:
    incident.begin()
    end = "SELECT pg_terminate_backend(pid) FROM pg_stat_replication"
    incident.servers.sql(incident.home, f"ALTER ROLE rejoin VALID UNTIL '{datetime.now(UTC).date()}'; {end}")
    incident.expect_page(CAN, "is not replicating", "password authentication failed")
    incident.expect_status(CAN, "is not replicating", "password authentication failed")
    incident.type_last_line()
    incident.servers.sql(incident.home, "ALTER ROLE rejoin VALID UNTIL 'infinity'")
    incident.expect_well()


def the_certificate_for_replication_has_expired(incident: Incident) -> None:
    cluster, servers = incident.cluster, incident.servers
    cluster.install_hosts()
    cluster.create_servers()
    servers.use_certificate(valid := cluster.make_certificate())
    cluster.start_primary()
    servers.start_standby()
    cluster.draft_files()
    incident.begin()
    servers.use_certificate(cluster.make_certificate(clock="faketime -f -40d"))
    servers.sql(incident.home, "SELECT pg_reload_conf(), pg_terminate_backend(pid) FROM pg_stat_replication")
    incident.expect_page(CAN, "is not replicating", "certificate verify failed")
    incident.expect_status(CAN, "is not replicating", "certificate verify failed")
    incident.type_last_line()
    servers.use_certificate(valid)
    servers.sql(incident.home, "SELECT pg_reload_conf()")
    incident.expect_well()


def the_slot_of_the_standby_is_gone(incident: Incident) -> None:
    incident.begin()
    incident.servers.sql(incident.away, "ALTER SYSTEM SET primary_slot_name = 'west'; SELECT pg_reload_conf()")
    incident.expect_page(CAN, "is not replicating", "its source lacks replication slot west")
    incident.expect_status(CAN, "pg_create_physical_replication_slot")
    incident.servers.sql(incident.home, re.findall(r"run (SELECT \S+) there", incident.status)[0])
    incident.expect_well()


def the_standby_region_dies(incident: Incident) -> None:
    incident.draft()
    incident.cluster.plan["objectives"]["rpo"] = "15s"
    incident.begin()
    incident.lose(incident.cluster.west)
    incident.expect_status(CAN, "not ready to fail over", "us-west-2 is down or cut off")
    incident.type_last_line()
    incident.expect_page(CAN, "us-west-2 is down or cut off")


def a_failover_was_aborted(incident: Incident) -> None:
    incident.draft()
    incident.cluster.add_hook("deploy", DEPLOY)
    incident.begin()
    incident.lose(incident.cluster.east)
    incident.expect_status(CANNOT, "abort: ", command="holdfast executions retry")
    incident.cluster.holdfast("executions abort shop-1 --reason 'a slip'")
    incident.expect_page(CANNOT, "aborted", "--to us-west-2")
    incident.expect_status(CANNOT, "not finished", command="holdfast failover shop --to us-west-2")
    incident.away.write("/srv/templates.tar", "")
    incident.type_last_line()
    incident.expect_served(incident.away)


def the_database_was_made_read_only(incident: Incident) -> None:
    incident.begin()
    incident.servers.sql(incident.home, "ALTER SYSTEM SET default_transaction_read_only = on; SELECT pg_reload_conf()")
    incident.expect_page(CANNOT, "read-only", "nothing happens automatically")
    incident.expect_status(CANNOT, "read-only", "repair us-east-1")
    incident.servers.sql(incident.home, "ALTER SYSTEM RESET default_transaction_read_only; SELECT pg_reload_conf()")
    incident.expect_served(incident.home)


def the_agent_beside_the_database_is_killed(incident: Incident) -> None:
    incident.begin()
    incident.home.do("kill -KILL $(cat /run/holdfast-agent.pid)")
    incident.expect_page("Customers", incident.home.known)
    incident.expect_served(incident.away)
    incident.expect_status(CAN, f"agent {incident.home.known} is silent", command="systemctl start holdfast-agent")
    incident.type_last_line(incident.home)
    incident.cluster.wait("its agent to reconnect", incident.lifecycle.preflight.all_are_there)


def a_migration_has_locked_a_table(incident: Incident) -> None:
    incident.begin()
    incident.servers.begin_session(incident.home, "SET application_name = 'add_column'; BEGIN; LOCK TABLE orders;")
    incident.expect_cause(CANNOT, "add_column")
    incident.end_sessions("application_name = 'add_column'")
    incident.expect_well()


def a_rule_in_pg_hba_rejects_the_application(incident: Incident) -> None:
    incident.begin()
    file = f"{incident.servers.etc}/pg_hba.conf"
    rules = incident.home.read(file)
    incident.servers.allow(incident.home, "host shop shop all reject")
    incident.servers.sql(incident.home, "SELECT pg_reload_conf()")
    incident.cluster.wait("the rule to take effect", lambda: not incident.end_sessions("usename = 'shop'"))
    incident.expect_cause(CANNOT, "pg_hba")
    incident.home.write(file, rules)
    incident.servers.sql(incident.home, "SELECT pg_reload_conf()")
    incident.expect_well()


def the_role_of_the_application_was_made_read_only(incident: Incident) -> None:
    incident.begin()
    incident.servers.sql(incident.home, "ALTER ROLE shop SET default_transaction_read_only = on")
    incident.end_sessions("usename = 'shop'")
    incident.expect_cause(CANNOT, "read-only")
    incident.servers.sql(incident.home, "ALTER ROLE shop RESET default_transaction_read_only")
    incident.end_sessions("usename = 'shop'")
    incident.expect_well()


def another_client_holds_the_last_connection(incident: Incident) -> None:
    incident.begin()
    incident.servers.begin_session(incident.home, "SET application_name = 'reports';")
    incident.cluster.wait("that session", lambda: incident.servers.sql(
        incident.home, "SELECT pid FROM pg_stat_activity WHERE application_name = 'reports'"))
    incident.servers.sql(incident.home, "ALTER DATABASE shop CONNECTION LIMIT 1")
    incident.end_sessions("usename = 'shop'")
    incident.expect_cause(CANNOT, "too many connections")
    incident.servers.sql(incident.home, "ALTER DATABASE shop CONNECTION LIMIT -1")
    incident.end_sessions("application_name = 'reports'")
    incident.expect_well()


def the_wal_archive_is_not_mounted(incident: Incident) -> None:
    cluster, servers = incident.cluster, incident.servers
    cluster.install_hosts()
    cluster.create_servers()
    servers.set(archive_mode="on", archive_command="cp %p /var/lib/postgresql/archived")
    cluster.start_primary()
    servers.start_standby()
    cluster.draft_files()
    incident.begin()
    apply = "SELECT pg_reload_conf(); CHECKPOINT; SELECT pg_switch_wal()"
    servers.sql(incident.home, f"ALTER SYSTEM SET archive_command = 'cp %p /mnt/wal/%f'; {apply}")
    incident.expect_cause(CAN, "/mnt/wal")
    servers.sql(incident.home, f"ALTER SYSTEM RESET archive_command; {apply}")
    incident.expect_well()
