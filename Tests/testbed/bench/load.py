"""The controller's cost per agent report and connection, compared with a minimal line-based TLS server."""

import sys
import time
from typing import Any

from testbed.bench import alone
from testbed.bench.crowd import PLAIN_TLS, QUICKLY, Crowd, compiled, figures
from testbed.bench.usage import Usage
from testbed.hosts.regions import CONTROLLER_PORT, WITNESS
from testbed.support.programs import Failure, Program

LEAST_PORT = CONTROLLER_PORT + 1
# In seconds: new agents are enrolled, and connections end.
SETTLING = 5


def under_load(crowd: Crowd, server: Program, address: str, agents: int, seconds: int) -> dict[str, float]:
    """The baseline server's resource usage while the agents reconnect, and then report every second."""
    empty = Usage(server)
    newcomers = crowd.report_to(address, agents, SETTLING)
    figures(newcomers)
    full = Usage(server)
    newcomers.process.wait()
    time.sleep(SETTLING)
    before = Usage(server)
    known = crowd.report_to(address, agents, seconds)
    found = figures(known)
    connected = Usage(server)
    found |= figures(known)
    after = Usage(server)
    if found["lost"] or not found["answers"]:
        raise Failure(f"{address} has lost agents: {found}\n{known.last_words()}")
    return {"seconds_to_connect": found["connect_seconds"], "ms_an_answer_p50": found["p50_ms"], "ms_an_answer_p99": found["p99_ms"],
            "answered_percent": round(100 * found["answers"] / found["reports"], 1),
            "processor_ms_a_connection": round(1000 * (connected.processor_seconds - before.processor_seconds) / agents, 2),
            "processor_seconds_a_million_reports":
                round(1e6 * (after.processor_seconds - connected.processor_seconds) / found["reports"]),
            "kernel_seconds_a_million_reports": round(1e6 * (after.kernel_seconds - connected.kernel_seconds) / found["reports"]),
            "kib_a_connection": round(1024 * (full.resident - empty.resident) / agents, 1)}


def measure(lab: Any, agents: int, seconds: int) -> dict[str, Any]:
    lab.cluster.environment |= PLAIN_TLS
    lab.open_shop()
    seat = lab.cluster.seats[0]
    crowd = Crowd(lab, WITNESS, seat.address)
    authority = lab.cluster.authority
    files = authority.files(seat.id)
    command = [*QUICKLY, compiled("least", lab.directory), LEAST_PORT, files["certificate"], files["key"], files["trust"]]
    least = Program(command, lab.units.logs / "least.log", lab.directory, WITNESS.network, environment=PLAIN_TLS)
    return {"agents": agents, "seconds": seconds, "servers": {
        "a controller": under_load(crowd, lab.units.named(seat.id).program, seat.address, agents, seconds),
        "the least server": under_load(crowd, least, f"{WITNESS.address}:{LEAST_PORT}", agents, seconds)}}


def main() -> int:
    options = alone.options()
    options.add_argument("--agents", type=int, required=True)
    options.add_argument("--seconds", type=int, required=True)
    chosen = options.parse_args()
    return alone.tell(chosen.binaries, lambda lab: measure(lab, chosen.agents, chosen.seconds), controllers=1)


if __name__ == "__main__":
    sys.exit(main())
