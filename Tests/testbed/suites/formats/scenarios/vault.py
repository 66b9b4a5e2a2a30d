"""A run that waits for an approval finishes with its secret input, and repeats no step."""

from testbed.suites.formats.sample import samples
from testbed.suites.formats.servers import SampleServers
from testbed.support.answer import DONE, expect

SECONDS = 3

DIRECTORY = "/srv/vault"
SECRET = "correct-horse"


def run(servers: SampleServers) -> None:
    for sample in samples("vault"):
        with servers.open(sample, DIRECTORY) as server:
            server.set_clock(sample.date + 60)
            found = server.holdfast(DIRECTORY, "run vault.yaml new-password --approve confirm --output json",
                                    HOLDFAST_INPUT_PASSWORD=SECRET).must_be(DONE).view
            sample.expect("the execution", {"id": "vault-1", "outcome": "succeeded"}, found)
            # Each step that runs the hook appends a line to a file.
            sample.expect("the hook's output", f"vault-1 set {SECRET}\n", server.do(f"cat {DIRECTORY}/*.txt"))
            expect(server.type(f"grep -r {SECRET} {DIRECTORY}/.holdfast").code == 1, "the state does not contain the secret")
