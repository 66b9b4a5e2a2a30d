"""How `deploy/dev/suite commands --run` runs what cannot just be typed, and why it does not run the rest.

What no table here names is run as it stands: scripts of deploy on this machine, `holdfast` in the office of a laboratory, `holdfast-agent` on
a host there. It has to end with 0.
"""

#: The names that the guide has as examples, and who has them in the laboratory; figures that take hours, and ones that take minutes.
NAMES = {
    # Arguments that a sentence leaves out. A rejected resume would leave the application paused for later commands.
    r"^holdfast resume$": r"\g<0> --reason done",
    r"^holdfast agents confirm-stopped$": r"\g<0> ID --reason scrapped",
    r"\b(shop|printapp)-\d\b|\bEXECUTION\b": "$(execution)",
    r"\bSTEP\b|(?<=\$\(execution\) )(fence|take-over)\b": "redeploy",
    r"\bINC-\d\b": "$(incident)",
    r"(?<=\$\(incident\) )grace\b": "bob",
    r"\bQ-\d\b": "$(question)",
    r"\bAPPLICATION\b|(?<=[a-z] )(?<!--application )(shop|wiki)(?!\S)": "printapp",
    r"\bSCENARIO\b": "restore-test",
    r"(?<= )shop\.yaml\b": "plan.yaml",
    r"(?<=drain )10\.1\.0\.5\b|(?<=confirm-stopped )ID\b": "east-1",
    r"(?<=drain )10\.1\.0\.6\b": "east-2",
    r"(?<= )(ID|10\.1\.0\.7)\b": "east-2",
    r"/etc/holdfast/|/run/holdfast-lab/": "$HOLDFAST_LAB/",
    r"\bDIRECTORY\b": "$binaries",
    # Other suites test building.
    r"^deploy/(demo|lab)(?! --binaries)": r"\g<0> --binaries $binaries",
    # What is measured does not matter here, so it needs no release build.
    r"^deploy/bench(?! --binaries)": "deploy/bench --binaries $binaries",
    r"--minutes 60\b": "--minutes 2",
    r"--runs \d+": "--runs 1",
    r"--applications 200\b": "--applications 10",
    r"--agents 10+\b": "--agents 50",
}

#: A terminal in which a user presses q.
QUITS = "press_q | script --quiet --return --command '{}' /dev/null"
#: The shell around a command ({}) that begins so; the longest beginning counts.
WAYS = {
    "deploy/bench": "deploy/lab down; {}",
    "deploy/bench --binaries": "deploy/lab down; {} --agents 50",
    "deploy/bench --output json": "deploy/lab down; {} --agents 50",
    "deploy/bench compose": "deploy/lab down; {} --megabytes 30 --runs 1",
    "deploy/bench console": "deploy/lab down; {} --applications 10 --agents 50",
    "deploy/bench footprint": "deploy/lab down; {} --seconds 5",
    "deploy/bench limits": "deploy/lab down; {} --runs 1",
    "deploy/bench listing": "deploy/lab down; {} --backups 10 --runs 1",
    "deploy/bench overload": "deploy/lab down; {} --seconds 10 --load 4",
    "deploy/bench postgres --against": "deploy/lab down; {} --runs 1",
    "deploy/bench restore": "deploy/lab down; {} --size 50 --runs 1",
    "deploy/bench s3": "deploy/lab down; {} --objects 100 --listed 1000",
    "deploy/bench self-failures": "deploy/lab down; {} --only standby-agent-killed",
    "deploy/bench soak": "deploy/lab down; {} --seconds 60",
    "deploy/bench throttle": "deploy/lab down; {} --applications 10 --rest 10 --seconds 10 --percent 80",
    "deploy/bench waits": "deploy/lab down; {} --inputs small --runs 1",
    "deploy/demo": QUITS,
    "deploy/demo --once": "{}",
    "deploy/lab": "lab; {}",
    "deploy/lab --binaries": "deploy/lab down; {}",
    "deploy/lab resume": "lab; deploy/lab pause c1; {}",
    # If the last write has not reached the standby, it ends with the command that keeps it.
    "deploy/lab shell us-east-1 holdfast-agent database rejoin":
        'replaced; said=$({}) || deploy/lab shell us-east-1 $(echo "$said" | tail -n 1)',
    "deploy/lab soak": "deploy/lab down; {}",
    "deploy/lab up": "deploy/lab down; {}",
    "holdfast agents drain": "at us-west-2; trap used_again EXIT; {}",
    "holdfast agents undrain 10.1.0.5": "drained east-1; {}",
    "holdfast agents undrain 10.1.0.6": "drained east-2; {}",
    "holdfast api": "timeout --preserve-status 3 {}",
    "holdfast approve": "asked; {}",
    "holdfast approve shop-3-rent-1": "at_manual_step; {}",
    "holdfast control-plane backup verify": "[ -e holdfast.backup ] || holdfast control-plane backup holdfast.backup; {}; rm holdfast.backup",
    "holdfast console": "timeout --preserve-status 3 {}",
    # The laboratory has no backups.
    "holdfast drill": "{} || [ $? = 2 ]",
    "holdfast drill due": "{} || [ $? = 1 ]",
    "holdfast drill run": "free; wait_for {}",
    "holdfast executions abort": "stuck; {}",
    "holdfast executions follow": "{} || [ $? = 1 ]",
    "holdfast executions retry": "stuck; {}",
    "holdfast executions skip": "stuck; {}",
    "holdfast failback": "at us-west-2; {}",
    "holdfast failover": "at us-east-1; {}",
    # With no database it is an ordinary failover. cloudnativepg_moves_behind_the_fence has an old primary to return to.
    "holdfast failover shop --to us-east-1": "at us-west-2; {}",
    "holdfast incidents": "asked; {}",
    "holdfast init": "rm -rf asked; answers | script --quiet --return --command '{}' /dev/null",
    "holdfast init acme": "{}",
    "holdfast journal tail --follow": "timeout 3 {} || [ $? = 124 ]",
    "holdfast plan apply acme/shop.yaml": "cp plan.yaml acme/shop.yaml; {}",
    "holdfast plan apply shop.yaml": "free; {}",
    "holdfast pause": "free; {}; holdfast resume --reason done",
    "holdfast plan iam": "on_aws; {}",
    "holdfast ready": "wait_for holdfast ready; {}",
    "holdfast reject": "asked; {}",
    "holdfast resume": "free; holdfast pause printapp --reason maintenance; {}",
    "holdfast run": "free; {}",
    "holdfast status --watch": QUITS,
    "holdfast switchover": "at us-east-1; {}",
}

#: The same for commands that need a dead host. These ways begin on this machine, since nothing can be killed from the office.
WAYS_WITH_FAULTS = {
    "holdfast agents confirm-stopped": "powered_off east-1; office {}; office wait_for has_no_guardian",
    "holdfast failover shop --source-stopped": "powered_off us-east-1; office {}",
}

#: `deploy/dev/suite operations tutorials` runs them on hosts with systemd, and `deploy/end-to-end --standalone` runs restore-drill.
TUTORIALS = [f"deploy/guide/start/{name}.md" for name in ("backups", "restore-drill", "monitor", "failover")]

KUBERNETES = "deploy/kubernetes does it, on three clusters"
PATRONI = "deploy/dev/suite patroni does it, with two Patroni clusters"
UPGRADE = "deploy/dev/suite upgrade does it, on hosts with systemd"
STANDALONE = "deploy/end-to-end --standalone does it; in the laboratory, a cluster guards the application"
EVERYDAY = "deploy/end-to-end --standalone and deploy/dev/suite patroni do it, and have backups"
#: Why others are not run, by how they begin. `deploy/dev/suite commands` compares their words with the program all the same.
NOT_RUN = {
    "deploy/test": "it is run for every commit",
    "holdfast plan rbac": "deploy/kubernetes api applies its output to a real API server",
    "deploy/package": "deploy/dev/prove runs it",
    "deploy/package.d/test": "deploy/dev/prove runs it",
    "deploy/end-to-end": "deploy/dev/prove runs all scenarios",
    "deploy/lab test": "deploy/dev/prove runs all scenarios",
    "holdfast add-application": "deploy/dev/suite applications does it, on hosts with systemd",
    "holdfast remove-application": "deploy/dev/suite applications does it, on hosts with systemd",
    "holdfast init acme --application shop --patroni": PATRONI,
    "holdfast deploy": PATRONI,
    "deploy/bench patroni": "it mostly waits for elections, and deploy/dev/suite patroni runs the same clusters",
    "holdfast drill run shop failover": PATRONI,
    "holdfast add-controllers": "deploy/package.d/test does it, on hosts with systemd",
    "holdfast check": "deploy/package.d/test does it, on hosts that holdfast init has set up",
    "holdfast break-glass": "two_operators_break_the_glass_without_a_majority does it, with a controller that is stopped",
    "holdfast controllers add": "planned_restarts_interrupt_no_orders changes controllers, and has hosts for new ones",
    "holdfast controllers cancel": "planned_restarts_interrupt_no_orders changes controllers, and has hosts for new ones",
    "holdfast controllers remove": "planned_restarts_interrupt_no_orders changes controllers, and has hosts for new ones",
    "holdfast controllers replace": "planned_restarts_interrupt_no_orders changes controllers, and has hosts for new ones",
    "holdfast plan remove": "an_application_is_watched_guarded_and_removed does it: the other commands need the plan",
    "holdfast declare": "all_of_etcd_is_lost_and_a_backup_restored does it: it is for the time after a restore",
    "holdfast executions undo": "deploy/dev/suite applications does it, after a restore",
    "holdfast init acme --from": "Tests/Integration/AgentProgramTests does it, and has a standalone plan with a history",
    "holdfast journal export": "a_damaged_or_lost_store_is_not_trusted does it, with a controller that is stopped",
    "holdfast journal import": "it is for the host of a controller that is stopped",
    "holdfast journal verify": "a_damaged_or_lost_store_is_not_trusted does it, with a controller that is stopped",
    "holdfast plan import": "Tests/Operator/CLITests does it, and has the document",
    "holdfast recover recovery-sheet.yaml": STANDALONE,
    "holdfast prune": STANDALONE,
    "holdfast control-plane restore": "all_of_etcd_is_lost_and_a_backup_restored does it",
    "holdfast change-address": "deploy/dev/suite operations does it, on hosts with systemd",
    "holdfast rotate-secret": "deploy/dev/suite operations does it, on hosts with systemd",
    "holdfast uninstall": "deploy/dev/suite operations does it, on hosts with systemd",
    "deploy/kubernetes": "deploy/dev/prove runs all scenarios",
    "holdfast control-plane backup before-upgrade.backup": UPGRADE,
    "holdfast control-plane backup verify before-upgrade.backup": UPGRADE,
    "holdfast init --kubernetes": KUBERNETES,
    "holdfast init acme --kubernetes": KUBERNETES,
    "holdfast plan apply acme/kubernetes/lease.yaml": KUBERNETES,
    "holdfast render-manifests": KUBERNETES,
    "holdfast switchover shop --to west": KUBERNETES,
    "holdfast render-stack": "deploy/dev/suite stacks does it, with a stand-in for AWS",
    "holdfast plan apply acme/printapp.yaml": "deploy/dev/suite stacks does it, with a stand-in for AWS",
    "holdfast backup": EVERYDAY,
    "holdfast restore": EVERYDAY,
    "holdfast undo": EVERYDAY,
    "holdfast discard": EVERYDAY,
    "holdfast expire": EVERYDAY,
    "holdfast render-bundles": "deploy/dev/suite operations does it, on hosts with systemd",
    "holdfast agent": STANDALONE,
    "holdfast console shop.yaml": STANDALONE,
    "holdfast drill run shop.yaml": STANDALONE,
    "holdfast executions abort shop-3 --plan": STANDALONE,
    "holdfast init --repository": STANDALONE,
    "holdfast schedule": STANDALONE,
    "holdfast ready shop.yaml": STANDALONE,
    "holdfast recovery-points shop.yaml": STANDALONE,
    "holdfast run shop.yaml": STANDALONE,
    "holdfast status shop.yaml": STANDALONE,
    "holdfast-agent backup": "Tests/Integration/AgentProgramTests does it, and makes the backups",
    "holdfast-agent database": "scenarios of deploy/end-to-end do it, each after the failure that it is for",
    "holdfast-agent fence": "a_database_elsewhere_takes_no_writes_without_its_lease does it",
    "holdfast-agent files": "deploy/dev/suite applications does it, and has a replicated directory",
    "holdfast dns fallback": "steered_records_fall_back_to_plain_ones does it, with services such as those of AWS",
    "holdfast-agent service": "the_plan_on_aws_runs_from_the_symptom_to_the_recovery does it, with services such as those of AWS",
}

HOST = "it changes the host that it runs on; deploy/package.d/test does the same on one of its own"
SERVER = "it is for a server that operators have already"
OUTSIDE = "it needs something outside of this machine"
SHELL = "it comes with the shell, or stands behind a command of the project"
#: The programs of others, and why nothing is known of their words here.
OTHERS = {
    "(": SHELL,
    "acme/aws/stack": "deploy/dev/suite stacks runs it, with a stand-in for AWS",
    "apt": HOST,
    "aws": OUTSIDE,
    "caddy": OUTSIDE,
    "date": SHELL,
    "journalctl": HOST,
    "cat": SHELL,
    "cd": SHELL,
    "chmod": SHELL,
    "cp": SHELL,
    "do": SHELL,
    "docker": OUTSIDE,
    "done": SHELL,
    "echo": SHELL,
    "etcdctl": SERVER,
    "exit": SHELL,
    "apt-get": HOST,
    "for": SHELL,
    "gh": OUTSIDE,
    "helm": KUBERNETES,
    "install": HOST,
    "jq": SHELL,
    "kubectl": KUBERNETES,
    "mkdir": SHELL,
    "mv": SHELL,
    "nft": HOST,
    "pdnsutil": SERVER,
    "pg_basebackup": SERVER,
    "pg_ctlcluster": SERVER,
    "pg_dump": SERVER,
    "pgbench": SERVER,
    "podman": HOST,
    "psql": SERVER,
    "rm": SHELL,
    "runuser": SERVER,
    "scp": OUTSIDE,
    "sed": SHELL,
    "ssh": OUTSIDE,
    "systemctl": HOST,
    "systemd-sysusers": HOST,
    "tar": HOST,
    "tsig-keygen": SERVER,
}
