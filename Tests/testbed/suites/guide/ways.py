"""How `deploy/commands --run` runs what cannot just be typed, and why it does not run the rest.

What no table here names is run as it stands: scripts of deploy on this machine, `holdfast` in the office of a laboratory, `holdfast-agent` on
a host there. It has to end with 0.
"""

#: The names that the guide has as examples, and who has them in the laboratory; figures that take hours, and ones that take minutes.
NAMES = {
    r"\b(shop|printapp)-\d\b|\bEXECUTION\b": "$(execution)",
    r"\bSTEP\b|(?<=\$\(execution\) )(fence|take-over)\b": "redeploy",
    r"\bINC-\d\b": "$(incident)",
    r"(?<=\$\(incident\) )grace\b": "bob",
    r"\bQ-\d\b": "$(question)",
    r"\bAPPLICATION\b|(?<=[a-z] )(?<!--application )shop(?!\S)": "printapp",
    r"(?<= )shop\.yaml\b": "plan.yaml",
    r"(?<=drain )10\.1\.0\.5\b": "east-1",
    r"(?<=drain )10\.1\.0\.6\b": "east-2",
    r"(?<= )(ID|10\.1\.0\.7)\b": "east-2",
    r"/etc/holdfast/|/run/holdfast-lab/": "$HOLDFAST_LAB/",
    r"\bDIRECTORY\b": "$binaries",
    # What is measured does not matter here, so it needs no release build.
    r"^deploy/bench (?!--binaries)": "deploy/bench --binaries $binaries ",
    r"--minutes 60\b": "--minutes 2",
    r"--runs 20\b": "--runs 1",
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
    "deploy/bench overload": "deploy/lab down; {} --seconds 10 --load 4",
    "deploy/bench postgres --against": "deploy/lab down; {} --runs 1",
    "deploy/bench restore": "deploy/lab down; {} --size 50 --runs 1",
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
    "holdfast agents drain": "at us-west-2; {}; used_again",
    "holdfast approve": "asked; {}",
    "holdfast backup verify": "holdfast backup holdfast.backup; {}; rm holdfast.backup",
    "holdfast check": "{} || [ $? = 1 ]",
    "holdfast console": "timeout --preserve-status 3 {}",
    "holdfast drill due": "{} || [ $? = 1 ]",
    "holdfast drill run": "free; {}",
    "holdfast executions abort": "stuck; {}; free",
    "holdfast executions follow": "{} || [ $? = 1 ]",
    "holdfast executions retry": "stuck; {}; free",
    "holdfast executions skip": "stuck; {}; free",
    "holdfast failback": "at us-west-2; {}",
    "holdfast failover": "at us-east-1; {}",
    "holdfast incidents": "asked; {}",
    "holdfast init": "answers | script --quiet --return --command '{}' /dev/null",
    "holdfast init acme": "{}",
    "holdfast init --postgres": "{}",
    "holdfast init --take-over": "{}",
    "holdfast journal tail --follow": "timeout 3 {} || [ $? = 124 ]",
    "holdfast plan apply acme/shop.yaml": "cp plan.yaml acme/shop.yaml; {}",
    "holdfast pause": "free; {}; holdfast resume --reason done",
    "holdfast plan iam": "on_aws; {}",
    "holdfast plan lint FILE": "cp plan.yaml FILE; {}",
    "holdfast ready": "wait_for holdfast ready; {}",
    "holdfast reject": "asked; {}",
    "holdfast status --watch": QUITS,
    "holdfast switchover": "at us-east-1; {}",
}

STANDALONE = "deploy/end-to-end --standalone does it; in the laboratory, a cluster guards the application"
#: Why others are not run, by how they begin. `deploy/commands` compares their words with the program all the same.
NOT_RUN = {
    "deploy/test": "it is run for every commit",
    "deploy/prove": "it runs this",
    "deploy/applications": "deploy/prove runs it",
    "deploy/package": "deploy/package.d/test --from-clone runs it",
    "deploy/package.d/test": "deploy/prove runs it",
    "deploy/end-to-end": "deploy/prove runs all scenarios",
    "deploy/habits": "deploy/prove runs thirty sets of variants, and all incident tests",
    "deploy/lab test": "deploy/prove runs all scenarios",
    "holdfast add-application": "deploy/applications does it, on hosts with systemd",
    "holdfast remove-application": "deploy/applications does it, on hosts with systemd",
    "holdfast add-controllers": "deploy/package.d/test does it, on hosts with systemd",
    "holdfast break-glass": "two_operators_break_the_glass_without_a_majority does it, with a controller that is stopped",
    "holdfast controllers add": "planned_restarts_interrupt_no_orders changes controllers, and has hosts for new ones",
    "holdfast controllers cancel": "planned_restarts_interrupt_no_orders changes controllers, and has hosts for new ones",
    "holdfast controllers remove": "planned_restarts_interrupt_no_orders changes controllers, and has hosts for new ones",
    "holdfast controllers replace": "planned_restarts_interrupt_no_orders changes controllers, and has hosts for new ones",
    "holdfast plan remove": "an_application_is_watched_guarded_and_removed does it: the other commands need the plan",
    "holdfast declare": "all_of_etcd_is_lost_and_a_backup_restored does it: it is for the time after a restore",
    "holdfast drill run shop rehearsal": "deploy/applications does it, with a cold region",
    "holdfast executions undo": "deploy/applications does it, after a restore",
    "holdfast init acme --from": "Tests/AgentProgramTests does it, and has a standalone plan with a history",
    "holdfast journal export": "a_damaged_or_lost_store_is_not_trusted does it, with a controller that is stopped",
    "holdfast journal import": "it is for the host of a controller that is stopped",
    "holdfast journal verify": "a_damaged_or_lost_store_is_not_trusted does it, with a controller that is stopped",
    "holdfast plan import": "Tests/CommandsTests does it, and has the document",
    "holdfast restore": "all_of_etcd_is_lost_and_a_backup_restored does it",
    "holdfast change-address": "deploy/operations does it, on hosts with systemd",
    "holdfast rotate-secret": "deploy/operations does it, on hosts with systemd",
    "holdfast uninstall": "deploy/operations does it, on hosts with systemd",
    "deploy/operations": "deploy/prove runs all scenarios",
    "holdfast run shop restore": "deploy/applications does it, and makes the backups",
    "holdfast drill run shop.yaml": STANDALONE,
    "holdfast executions abort shop-3 --plan": STANDALONE,
    "holdfast ready shop.yaml": STANDALONE,
    "holdfast recovery-points shop.yaml": STANDALONE,
    "holdfast run shop.yaml": STANDALONE,
    "holdfast-agent backup": "Tests/AgentProgramTests does it, and makes the backups",
    "holdfast-agent database": "scenarios of deploy/end-to-end do it, each after the failure that it is for",
    "holdfast-agent fence": "a_database_elsewhere_takes_no_writes_without_its_lease does it",
    "holdfast-agent files": "deploy/applications does it, and has a replicated directory",
    "holdfast-agent parameter": "Tests/AgentProgramTests does it, and has the parameters",
    "holdfast-agent service": "the_plan_on_aws_runs_from_the_symptom_to_the_recovery does it, with services such as those of AWS",
}

HOST = "it changes the host that it runs on; deploy/package.d/test does the same on one of its own"
SERVER = "it is for a server that operators have already"
OUTSIDE = "it needs something outside of this machine"
SHELL = "it comes with the shell, or stands behind a command of the project"
#: The programs of others, and why nothing is known of their words here.
OTHERS = {
    "apt": HOST,
    "aws": OUTSIDE,
    "caddy": OUTSIDE,
    "cd": SHELL,
    "do": SHELL,
    "docker": OUTSIDE,
    "done": SHELL,
    "etcdctl": SERVER,
    "for": SHELL,
    "install": HOST,
    "jq": SHELL,
    "mv": SHELL,
    "nft": HOST,
    "pdnsutil": SERVER,
    "pg_basebackup": SERVER,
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
