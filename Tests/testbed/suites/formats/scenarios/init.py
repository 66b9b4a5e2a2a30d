"""The directory of holdfast init is still read: its plan, its list of certificates, and the remaining steps of its set-up."""

import json
import re

from testbed.suites.formats.sample import samples
from testbed.suites.formats.servers import SampleServers
from testbed.support.answer import DONE, FAILED

SECONDS = 5

DIRECTORY = "/srv/init"


def hosts_by_step(answer):
    return [hosts for step in answer["steps"] if (hosts := sorted(set(re.findall(r"\d+(?:\.\d+){3}", step["command"]))))]


def run(servers: SampleServers) -> None:
    for sample in samples("init"):
        with servers.open(sample, DIRECTORY) as server:
            # The certificates expire.
            server.set_clock(sample.date)
            server.holdfast(DIRECTORY, "plan lint shop.yaml").must_be(DONE)
            issued = json.loads(server.read(f"{DIRECTORY}/pki/index.json"))["certificates"]
            server.holdfast(DIRECTORY, "pki list --output json").must_be(DONE, *(one["serial"] for one in issued))

            # The sample has no keys, so the operator gets others. This server is every host, and refuses all connections.
            server.holdfast("/srv", "pki init --cluster other").must_be(DONE)
            server.holdfast("/srv", "pki issue operator ada").must_be(DONE)
            server.do("cd /srv; cp pki/ca.crt init/operator; for end in crt key; do cp -p pki/issued/*.$end init/operator/operator.$end; done")
            recorded = sample.answer("init")
            for host in recorded["hosts"]:
                server.do(f"ip address add {host['host']}/32 dev lo")
            found = server.holdfast("/srv", "check --dir init --output json").must_be(FAILED).view
            # Titles and commands may be reworded, but the commands must name the same hosts.
            sample.expect("the hosts of each step", hosts_by_step(recorded), hosts_by_step(found))
