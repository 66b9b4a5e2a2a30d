"""Gitea takes every write while Holdfast is broken: in a paused cluster, and with `fencing: confirmed`.

It uses the Unix socket, so both the fence of the ports and that inside PostgreSQL are at work. The arguments are those of claims.py.
"""

import sys
import time
from collections.abc import Iterator
from contextlib import contextmanager

from testbed.clusters.base import side_by_side
from testbed.hosts.systemd import Machine
from testbed.suites.applications.claims import Trial, main
from testbed.suites.applications.cluster import ApplicationCluster, wait_for
from testbed.suites.applications.load import Load
from testbed.support.answer import DONE, expect
from testbed.support.programs import run

AGENT, CONTROLLER, ETCD = UNITS = ("holdfast-agent", "holdfast-controller", "holdfast-etcd")
DISKS = {"/var/lib/holdfast": "400m", "/run/holdfast": "4m"}
#: In seconds: longer than the plan's lease, and the time to close a fence.
BEYOND_LEASE = 20


class FailOpenTrial(Trial):
    def it_is_guarded_by_leases(self) -> None:
        self.cluster.start_applications()
        for place, size in DISKS.items():
            self.everywhere(f"mkdir -p {place}; mount -t tmpfs -o size={size},mode=755 tmpfs {place}")
        self.cluster.guard()
        self.loads = [Load(self.cluster.applications[0], self.cluster.serving)]
        self.arrive(self.loads[0], self.home, 0)
        self.wait_until_ready()

    def a_paused_cluster_refuses_no_write_and_pages_no_one(self) -> None:
        with self.every_write_taken():
            self.desk.type("holdfast pause --reason trial").must_be(DONE)
            self.break_processes()
            expect(not self.pager.pages, f"no one is paged: {self.pager.pages}")
            self.break_files()
            self.order("resume")
            self.wait_until_ready()

    def after_resume_leases_fence_again_and_one_command_opens_the_fence(self) -> None:
        for unit in AGENT, CONTROLLER:
            if unit == AGENT:
                self.kill(AGENT)
            else:
                with self.every_write_taken():
                    self.kill(CONTROLLER)
                    self.wait_out_lease()
                # Promises keep the lease until the guarantor restarts.
                self.away.do(f"systemctl restart {AGENT}")
            wait_for("writes are refused", lambda: not any(one.is_confirmed for one in self.loads[0].sent_to(self.home)[-5:]))
            refusal = self.home.type("holdfast-agent fence open gitea")
            expect(refusal.code != DONE and "two regions take writes" in refusal.error, "the command states the risk")
            self.home.type("holdfast-agent fence open gitea --accept-split-brain-risk").must_be(DONE)
            wait_for("writes are taken", lambda: self.loads[0].sent_to(self.home)[-1].is_confirmed)
            with self.every_write_taken():
                self.start()
                wait_for("the fence is back on a lease", lambda: not self.fails_open())
                self.wait_until_ready()

    def confirmed_fencing_refuses_no_write(self) -> None:
        with self.every_write_taken():
            self.desk.append("/root/acme/gitea.yaml", "fencing: confirmed\n")
            self.order("plan apply acme/gitea.yaml")
            wait_for("the fence fails open", self.fails_open)
            self.break_processes()
            self.break_files()
            self.wait_until_ready()
        wait_for("no open incident would refuse a drill", self.incidents_have_ended)

    def a_partitioned_region_is_replaced_only_once_it_is_stopped_and_boots_fenced(self) -> None:
        wait_for("the fence fails open", self.fails_open)
        failover = "failover gitea --accept-loss 10m"
        with self.every_write_taken():
            self.cluster.partition()
            self.wait_out_lease()
            wait_for("the failover is denied", lambda: "--source-stopped" in self.desk.type(f"holdfast {failover} --reason trial").text)
        self.home.power_off()
        began = time.monotonic()
        self.order(f"{failover} --source-stopped us-east-1")
        self.arrive(self.loads[0], self.away, began)
        self.home.boot()
        self.home.type("systemctl start --no-block postgresql@15-main gitea").must_be(DONE)
        self.wait_out_lease()

    def break_processes(self) -> None:
        for units in (AGENT,), (CONTROLLER, ETCD):
            self.kill(*units)
            self.wait_out_lease()
        self.everywhere(f"systemctl start {AGENT}")
        self.wait_out_lease()
        self.start()

    def break_files(self) -> None:
        """Each fault lasts through a restart of all programs."""
        for place in DISKS:
            self.everywhere(f"cat /dev/zero >{place}/ballast")
        self.restart()
        self.everywhere("rm " + " ".join(f"{place}/ballast" for place in DISKS))
        authority = next(self.desk.file("/root/acme").rglob("ca.key"))
        files = [host.file(f"/etc/holdfast/{name}.crt") for host in self.hosts for name in ("agent", "controller")]
        valid = {file: file.read_text() for file in files if file.exists()}
        # Controllers would renew their own.
        self.everywhere("cd /etc/holdfast && mv issuer.crt issuer.off")
        for file in valid:
            request = run("openssl", "x509", "-x509toreq", "-in", file, "-key", file.with_suffix(".key"), "-copy_extensions", "copy")
            file.write_text(run("openssl", "x509", "-req", "-copy_extensions", "copy", "-days", "-1", "-CAkey", authority,
                                "-CA", authority.with_suffix(".crt"), input=request))
        self.restart()
        expect(self.desk.type("holdfast status").code != DONE, "no controller works with an expired certificate")
        for file, text in valid.items():
            file.write_text(text)
        self.kill(*UNITS)
        self.start()

    @property
    def hosts(self) -> list[Machine]:
        return [host for host in self.cluster.hosts if host is not self.desk]

    def everywhere(self, command: str) -> None:
        """Not every host has every unit, so failures are ignored."""
        side_by_side(lambda host: host.type(command), self.hosts)

    def kill(self, *units: str) -> None:
        """Without a graceful shutdown, and systemd does not restart them."""
        for unit in units:
            self.everywhere(f"systemctl kill -s KILL {unit}; systemctl stop {unit}")

    def start(self) -> None:
        for unit in UNITS:
            self.everywhere(f"systemctl -q is-enabled {unit} && systemctl start --no-block {unit}")

    def restart(self) -> None:
        self.kill(*UNITS)
        self.start()
        self.wait_out_lease()

    def order(self, command: str) -> None:
        wait_for(f"holdfast {command} succeeds", lambda: self.desk.type(f"holdfast {command} --reason trial").code == DONE)

    def incidents_have_ended(self) -> bool:
        """Resolves the one about the fences that this trial has closed, which would stay open in case they close again."""
        incidents = self.desk.type("holdfast status --output json").view["openIncidents"]
        for incident in incidents:
            if "keeps closing" in incident["title"] or "was closed for a while" in incident["title"]:
                self.order(f"incidents resolve {incident['id']}")
        return not incidents

    def fails_open(self) -> bool:
        return "elements = { tcp }" in self.home.run("nft", "list", "set", "inet", "holdfast_gitea", "lease")

    def wait_out_lease(self) -> None:
        end = time.monotonic() + BEYOND_LEASE
        wait_for("a write is sent after the end of any lease", lambda: self.loads[0].sent_to(self.home, end))

    @contextmanager
    def every_write_taken(self) -> Iterator[None]:
        began = self.begin()
        yield
        writes = self.loads[0].sent_to(self.home, began)
        refused = [round(one.sent - began) for one in writes if not one.is_confirmed]
        expect(writes and not refused, f"no write is refused; the seconds of those that were: {refused}")
        print(f"   all {len(writes)} writes taken in {time.monotonic() - began:.0f} s", flush=True)


if __name__ == "__main__":
    sys.exit(main(lambda work: FailOpenTrial(ApplicationCluster(work, "gitea", "socket")), [
        FailOpenTrial.it_is_guarded_by_leases, FailOpenTrial.a_paused_cluster_refuses_no_write_and_pages_no_one,
        FailOpenTrial.after_resume_leases_fence_again_and_one_command_opens_the_fence, FailOpenTrial.confirmed_fencing_refuses_no_write,
        Trial.a_drill_loses_nothing_and_pages_no_one,
        FailOpenTrial.a_partitioned_region_is_replaced_only_once_it_is_stopped_and_boots_fenced,
    ]))
