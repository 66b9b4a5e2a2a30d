"""The plans lint, every backup is still a recovery point, and the recorded drills and executions are still shown."""

import json

from testbed.suites.formats.applications import PGBACKREST, PLANS
from testbed.suites.formats.sample import samples
from testbed.suites.formats.servers import SampleServers
from testbed.support.answer import DONE

SECONDS = 10

QUERIES = {"recovery-points": "recovery-points", "drills": "drill list", "executions": "executions list"}


def run(servers: SampleServers) -> None:
    for sample in samples("server"):
        with servers.open(sample, "/srv") as server:
            server.do(PGBACKREST)
            for application in "shop", "forum", "ledger":
                server.holdfast(PLANS, f"plan lint {application}.yaml").must_be(DONE)
                for name, query in QUERIES.items():
                    found = server.holdfast(PLANS, f"{query} --plan {application}.yaml --output json").must_be(DONE).view
                    recorded = sample.answer(f"{application}-{name}")
                    for execution in recorded if name == "executions" else []:
                        # The judgement is derived, and a backup has none: see "What breaks" in the changelog of 0.2.0.
                        if {step["uses"] for step in execution["steps"]} == {"backup.take"}:
                            execution["judgement"] = None
                    sample.expect(f"`holdfast {query}` of {application}", recorded, found)

            # Only the repository of notes is kept. It has the plan, but not the state, which records the drills.
            manifest = server.do(f"restic --repo /srv/repositories/notes --password-file {PLANS}/notes.password "
                                 "dump --path /application.json latest application.json")
            for path, text in json.loads(manifest)["planFiles"].items():
                server.write(path, text)
            server.do(f"cp -p {PLANS}/notes.password /srv/notes")
            found = server.holdfast("/srv/notes", "recovery-points notes.yaml --output json").must_be(DONE).view
            recorded = [listing | {"tests": []} for listing in sample.answer("notes-recovery-points")]
            sample.expect("`holdfast recovery-points` of notes", recorded, found)
