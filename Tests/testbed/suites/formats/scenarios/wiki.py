"""A restore that was killed in a hook after its switch finishes with its inputs and outputs, and repeats no hook."""

from testbed.suites.formats.sample import samples
from testbed.suites.formats.servers import SampleServers
from testbed.support.answer import DONE

SECONDS = 3

DIRECTORY = "/run/sample/standalone"


def by_name(variables):
    return dict(line.split("=", 1) for line in variables)


def run(servers: SampleServers) -> None:
    for sample in samples("standalone"):
        with servers.open(sample, DIRECTORY) as server:
            # A resumed restore checks its data loss again.
            server.set_clock(sample.date + 60)
            recorded = sample.answer("resumed")
            found = server.holdfast(DIRECTORY, "run wiki.yaml wrong-data --output json").must_be(DONE).view
            sample.expect("the execution", recorded["execution"], found)
            sample.expect("the order of hooks", recorded["hooks"], server.read(f"{DIRECTORY}/hooks.txt").splitlines())
            variables = server.read(f"{DIRECTORY}/variables.txt").splitlines()
            sample.expect("the last hook's environment", by_name(recorded["variables"]), by_name(variables))
            found = server.holdfast(DIRECTORY, "drill list --plan wiki.yaml --output json").must_be(DONE).view
            sample.expect("`holdfast drill list`", sample.answer("drills"), found)
            # The record is from before the restore, which has since become the backup's latest test.
            found = server.holdfast(DIRECTORY, "recovery-points wiki.yaml --output json").must_be(DONE).view
            sample.expect("`holdfast recovery-points`", [{"points": one["points"]} for one in sample.answer("recovery-points")], found)
