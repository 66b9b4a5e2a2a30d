"""Files and background jobs (safety contract, 3.10), at two sites whose fences fail open. It takes the arguments of claims.py."""

import sys
import time
from collections.abc import Callable
from pathlib import Path

from testbed.clusters.systemd import DESK, EAST, WEST
from testbed.hosts.systemd import Machine
from testbed.suites.applications.claims import Trial, main
from testbed.suites.applications.cluster import ApplicationCluster
from testbed.support.answer import DONE, FAILED, REFUSED, expect
from testbed.support.claims import wait_for
from testbed.support.programs import run

FILES = "/var/lib/shop"
#: Writes without a database, so no fence stops it, and once more while it shuts down. Its log is not replicated.
WORKER = f"""upload() {{ name=$(date +%s%N); echo "$name" >{FILES}/$name; echo "$name" >>{FILES}/log; }}
trap 'sleep 2; upload; exit' TERM
while :; do upload; sleep 0.5; done
"""
UNITS = {
    "shop.service": "[Service]\nUser=www-data\nKillMode=mixed\nExecStart=sh /opt/worker\n",
    "mail.timer": "[Timer]\nOnActiveSec=1\nAccuracySec=1\n",
    "mail.service": "[Service]\nExecStart=sleep infinity\n",
    "web.service": "[Service]\nExecStart=python3 -m http.server 8080 --directory /opt\nStandardError=null\n",
}
JOBS = ["shop.service", "mail.timer", "mail.service"]
CRON_JOB = "runuser -u www-data -- test -e /run/holdfast/active/shop"


def uploads(host: Machine) -> set[str]:
    return set(host.read(f"{FILES}/log").split())


def stored(host: Machine, pattern: str = "[0-9]*") -> set[str]:
    return {file.name for file in host.file(FILES).glob(pattern)}


def runs_jobs(host: Machine) -> set[bool]:
    return {host.state(unit) == "active" for unit in JOBS} | {host.type(CRON_JOB, is_noted=False).code == DONE}


def isolate_home() -> None:
    run("nft", "-f", "-", input="""table inet partition { chain forward { type filter hook forward priority 0;
        iifname region1 drop; oifname region1 drop; }; }\n""")


class FilesTrial(Trial):
    def __init__(self, work: Path) -> None:
        super().__init__(ApplicationCluster(work, "django", "tcp"))
        self.cluster.hosts = [self.home, self.away, self.desk]

    def init_alone_sets_up_replication(self) -> None:
        self.cluster.power_on([])
        for host in self.home, self.away:
            host.write("/opt/worker", WORKER)
            for unit, text in UNITS.items():
                host.write(f"/etc/systemd/system/{unit}", f"{text}[Install]\nWantedBy=multi-user.target\n")
            host.do(f"install -d -o www-data {FILES}; systemctl enable shop mail.timer web; systemctl start mail.timer web")
        self.home.do("systemctl start shop")
        worker = self.home.main_process("shop")
        self.desk.do(f"holdfast init acme --application shop --active us-east-1={EAST[0]} --standby us-west-2={WEST[0]} "
                     f"--fencing confirmed --controller office={DESK} --alerts {self.cluster.pager_url}/ "
                     f"--web 8080 --files {FILES} --files-exclude /log --job shop.service --job mail.timer")
        plan = self.desk.read("/root/acme/shop.yaml")
        expect("rpo: 2m" in plan, "the plan has an RPO")
        self.desk.write("/root/acme/shop.yaml", plan.replace("rpo: 2m", "rpo: 30s"))
        self.cluster.follow_check()
        self.settle(self.home, self.away)
        expect(self.home.main_process("shop") == worker, "the set-up has not restarted the application")

    def only_the_active_region_runs_jobs(self) -> None:
        self.away.do("systemctl restart shop mail.timer")
        expect(runs_jobs(self.away) == {False}, "a deployment starts nothing in the standby")

    def planned_moves_lose_no_file_and_page_no_one(self) -> None:
        pages = len(self.pager.pages)
        for move, source, target in ("switchover", self.home, self.away), ("failback", self.away, self.home):
            self.desk.do(f"holdfast {move} shop --reason trial")
            self.settle(target, source)
            expect(uploads(source) <= stored(target), "the target has every upload, also that of the shutdown")
            expect(not stored(source, ".holdfast/diverged/*"), "nothing has diverged")
        expect(not self.pager.pages[pages:], f"no one is paged: {self.pager.pages[pages:]}")

    def a_job_that_does_not_stop_is_killed(self) -> None:
        """systemd alone would wait for ever, and so would the final pass."""
        stubborn = "KillSignal=SIGCONT\nTimeoutStopSec=infinity\nRestart=always\n"
        self.home.write("/etc/systemd/system/mail.service", UNITS["mail.service"] + stubborn)
        self.home.do("systemctl daemon-reload")
        self.planned_moves_lose_no_file_and_page_no_one()
        self.home.type("journalctl -u holdfast-agent --grep jobs_stop_timeout").must_be(DONE, "mail.service")

    def jobs_stop_with_the_lease_and_start_again_with_it(self) -> None:
        plan, worker = self.desk.read("/root/acme/shop.yaml"), self.home.main_process("shop")
        self.apply(plan.replace("fencing: confirmed", "fencing: lease\ndetection: {lease: {ttl: 8s}}"), fails_open=False)
        self.home.do("systemctl restart holdfast-agent; systemctl stop mail.timer")
        self.wait_for_a_pass(self.home, self.away)
        expect(self.home.main_process("shop") == worker, "a restart of the agent stops nothing")
        for end, restore in ((isolate_home, self.cluster.heal),
                             (lambda: self.home.do("systemctl stop holdfast-agent"),
                              lambda: self.home.do("systemctl start holdfast-agent"))):
            end()
            wait_for("the jobs to stop", lambda: runs_jobs(self.home) == {False})
            wait_for("the worker to be killed", lambda: "=9" in self.home.do("systemctl show -p ExecMainStatus shop"))
            restore()
            wait_for("the worker to start again", lambda: self.home.state("shop") == "active")
            expect(self.home.state("mail.timer") == "inactive", "a unit that an operator has stopped stays stopped")
        self.home.do("systemctl start mail.timer")
        self.settle(self.home, self.away)
        self.apply(plan, fails_open=True)

    def jobs_outlive_holdfast(self) -> None:
        worker = self.home.main_process("shop")
        # Promises would keep the lease.
        run("nft", "add table inet partition { chain forward { type filter hook forward priority 0; tcp dport 7428 drop; }; }")
        self.desk.do("systemctl kill -s KILL holdfast-controller; systemctl stop holdfast-controller")
        self.home.do("systemctl kill -s KILL holdfast-agent")
        wait_for("an agent without a lease", lambda: 'remaining_ms":null' in self.home.type("curl -s 127.0.0.1:7422/lease").text)
        self.wait_for_a_pass(self.home, self.away)
        self.home.do("systemctl stop holdfast-agent")
        expect(self.home.main_process("shop") == worker, "the application was not interrupted")
        self.home.do("systemctl restart shop")
        expect((runs_jobs(self.home), runs_jobs(self.away)) == ({True}, {False}), "jobs run in the active region alone")
        self.cluster.heal()
        self.desk.do("systemctl start holdfast-controller")
        self.home.do("systemctl start holdfast-agent")
        self.settle(self.home, self.away)

    def stale_files_hold_a_move(self) -> None:
        before = stored(self.away)
        self.home.do(f"systemctl stop shop; mount -t tmpfs -o uid=www-data,mode=755 none {FILES}; touch {FILES}/fresh")
        wait_for("the RPO is exceeded", lambda: self.desk.type("holdfast ready").code == FAILED, pause=1)
        self.desk.type("holdfast switchover shop --reason trial").must_be(REFUSED, "--accept-loss")
        self.desk.type("holdfast switchover shop --accept-loss 1h --reason trial").must_be(REFUSED, "final pass", "not mounted")
        expect(before <= stored(self.away), "the standby keeps its files")
        self.home.do(f"umount {FILES}; systemctl start shop")
        self.settle(self.home, self.away)

    def an_old_primary_that_stays_open_overwrites_nothing(self) -> None:
        """It loses only the controller, and the operator wrongly states that it is stopped."""
        run("nft", "-f", "-", input="""table inet partition { chain forward { type filter hook forward priority 0;
            iifname region1 tcp dport 7420 drop; }; }\n""")
        self.desk.do("holdfast failover shop --source-stopped us-east-1 --accept-loss 5m --reason trial")
        wait_for("jobs in the new region", lambda: runs_jobs(self.away) == {True})
        began = time.time_ns()
        self.away.do("systemctl restart holdfast-agent")
        wait_for("uploads for two passes", lambda: len([name for name in uploads(self.home) if int(name) > began]) > 25)
        late = {name for name in uploads(self.home) if int(name) > began}
        expect(not late & stored(self.away) and uploads(self.away) <= stored(self.away), "the new primary has only its own uploads")

    def a_rebooted_old_primary_follows_and_keeps_its_own_files(self) -> None:
        self.home.power_off()
        written = uploads(self.home)
        self.home.boot()
        wait_for("its agent", lambda: self.home.state("holdfast-agent") == "active")
        expect(runs_jobs(self.home) == {False}, "a boot starts no jobs")
        self.cluster.heal()
        self.settle(self.away, self.home)
        expect(uploads(self.home) == written and uploads(self.away) <= stored(self.away), "it has changed nothing")
        expect(written - stored(self.away) <= stored(self.home, ".holdfast/diverged/*/*"), "its own uploads are kept")
        self.home.type("holdfast-agent --check").must_be(DONE, ".holdfast/diverged")

    def a_unit_that_is_taken_off_the_list_is_released(self) -> None:
        self.home.do("""sed -i 's/, *"mail.timer"//' /etc/holdfast/agent.yaml; systemctl reload holdfast-agent""")
        wait_for("it can start", lambda: self.home.type("systemctl start mail.timer; systemctl is-active mail.timer").code == DONE)
        self.home.type("holdfast-agent --check").must_be(DONE, "directories.shop", "jobs.shop")
        self.home.type("holdfast-agent files accept shop").must_be(DONE, "follows the active region")
        self.wait_for_a_pass(self.away, self.home)

    def a_wiped_source_destroys_nothing(self) -> None:
        self.away.do("systemctl stop shop")
        wait_for("the last upload is copied", lambda: stored(self.away) == stored(self.home))
        before = stored(self.home)
        self.away.do(f"cd {FILES}; touch 0; rm 1*")
        wait_for("the standby keeps them", lambda: before <= stored(self.home, ".holdfast/diverged/**/*"))
        wait_for("holdfast ready names them", lambda: ".holdfast/diverged" in self.desk.type("holdfast ready").text, pause=1)
        self.away.do(f"rm {FILES}/0")
        wait_for("replication halts", lambda: "was found empty" in self.desk.type("holdfast ready").text, pause=1)
        expect(stored(self.home) == {"0"}, "the excluded log does not hide that the source is empty")

    def apply(self, plan: str, fails_open: bool) -> None:
        self.desk.write("/root/acme/shop.yaml", plan)
        command = "holdfast plan apply /root/acme/shop.yaml --reason trial"
        wait_for("a healthy shop, whose fencing may change", lambda: self.desk.type(command).code == DONE, pause=1)
        has_permit = """grep -q '"permit"' /run/holdfast/agent/shop.lease"""
        wait_for("the fence to change its mode", lambda: (self.home.type(has_permit, is_noted=False).code == DONE) == fails_open)

    def settle(self, active: Machine, standby: Machine) -> None:
        wait_for("jobs in the active region alone", lambda: (runs_jobs(active), runs_jobs(standby)) == ({True}, {False}))
        self.wait_for_a_pass(active, standby)
        wait_for("holdfast ready", lambda: self.desk.type("holdfast ready").code == DONE, pause=1)

    @staticmethod
    def wait_for_a_pass(active: Machine, standby: Machine) -> None:
        before = stored(active)
        wait_for("a new upload reaches the standby", lambda: (stored(active) - before) & stored(standby))


CLAIMS: list[Callable[[FilesTrial], None]] = [
    FilesTrial.init_alone_sets_up_replication, FilesTrial.only_the_active_region_runs_jobs,
    FilesTrial.planned_moves_lose_no_file_and_page_no_one, FilesTrial.a_job_that_does_not_stop_is_killed,
    FilesTrial.jobs_stop_with_the_lease_and_start_again_with_it, FilesTrial.jobs_outlive_holdfast, FilesTrial.stale_files_hold_a_move,
    FilesTrial.an_old_primary_that_stays_open_overwrites_nothing, FilesTrial.a_rebooted_old_primary_follows_and_keeps_its_own_files,
    FilesTrial.a_unit_that_is_taken_off_the_list_is_released, FilesTrial.a_wiped_source_destroys_nothing,
]

if __name__ == "__main__":
    sys.exit(main(FilesTrial, CLAIMS))
