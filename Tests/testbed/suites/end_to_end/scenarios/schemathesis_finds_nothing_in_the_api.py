"""schemathesis sends valid and invalid requests to every route, and checks the responses against the API's schema."""

import os
import subprocess
import time
import urllib.request

from testbed.clients.api import API, Caller, add_token
from testbed.clusters.printshop.cluster import PLAN
from testbed.clusters.printshop.plans import with_drill
from testbed.clusters.printshop.world import World
from testbed.hosts.regions import EAST, WEST
from testbed.paths import BUILD
from testbed.support import programs
from testbed.support.answer import DONE, expect

SECONDS = 240


def run(testbed: World) -> None:
    testbed.begin(with_drill(PLAN))
    api, token = API(testbed), add_token(testbed, "fuzzer", "act")
    description = testbed.directory / "openapi.json"
    description.write_bytes(urllib.request.build_opener(urllib.request.ProxyHandler({})).open(f"{api.address}/openapi.json").read())
    programs.run(BUILD / "python/bin/openapi-spec-validator", description)
    # So that there are incidents, executions and moves to be described.
    killed = time.time()
    testbed.cluster.kill_region(EAST)
    testbed.expect_move(WEST, killed)
    # A stream has no end.
    done = subprocess.run(
        [BUILD / "schemathesis/bin/st", "run", description, "--url", api.address.removesuffix("/v1"), "--checks", "all", "--seed", "1",
         "--header", f"Authorization: Bearer {token}", "--max-examples", "20", "--exclude-path", "/v1/events", "--no-color",
         "--suppress-health-check", "all", "--generation-database", "none"],
        cwd=testbed.directory, env=os.environ | {"no_proxy": "*"}, capture_output=True, text=True, check=False)
    expect(done.returncode == 0, f"schemathesis finds nothing:\n{done.stdout[-30000:]}{done.stderr}")
    print(next(line.strip() for line in done.stdout.splitlines() if "generated" in line))
    Caller(api.port, token).ask("/status").must_be(200)
    testbed.operate("status").must_be(DONE)
