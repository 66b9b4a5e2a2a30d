"""Simulates a region's agents in one process (agents.c). They report to one controller that every check is up.

They only generate load for controller benchmarks, and neither guard nor probe anything.
"""

import json
import socket
import ssl
from pathlib import Path
from typing import Any

from testbed.hosts.network import in_network, inside
from testbed.hosts.regions import CLUSTER, Region
from testbed.support.programs import Failure, Program, run

HERE = Path(__file__).parent
SECONDS_TO_ANSWER = 10
#: What a controller requires of every hello.
AGENT: dict[str, Any] = {"version": "crowd", "mostChecks": 4096, "acceptsRepeatedAcks": True, "hidesSecrets": True}
# As the programs that are measured.
QUICKLY = ["nice", "-n", "-10"]
# The host's settings for OpenSSL may ask for a key exchange that takes twenty times as long.
PLAIN_TLS = {"OPENSSL_CONF": "/dev/null"}


def compiled(name: str, directory: Path) -> Path:
    program = directory / name
    if not program.exists():
        run("gcc", "-O2", "-Wall", "-o", program, HERE / f"{name}.c", "-lssl", "-lcrypto")
    return program


def figures(program: Program) -> dict[str, float]:
    """The next line that a crowd prints."""
    assert program.process.stdout is not None
    words = program.process.stdout.readline().split()
    if not words:
        raise Failure(program.last_words())
    return {name: float(value) for name, value in (word.split("=") for word in words)}


class Crowd:
    """The simulated agents of one region, which follow this controller's assignments."""

    def __init__(self, lab: Any, region: Region, controller: str) -> None:
        self.lab, self.region, self.processes = lab, region, 1
        # They share one address, and finding a free port is slow once half of the default range is in use.
        inside(region, "sysctl", "-qw", "net.ipv4.ip_local_port_range=1024 65535")
        self.assigned = self.assignment(controller)

    def report_to(self, address: str, agents: int, seconds: float) -> Program:
        """Starts them, each as a new process. The program prints a line when all are connected, and another one at the end."""
        self.processes += 1
        name = f"crowd-{self.region.name}-{self.processes}"
        frames = {"hello": {"hello": {"process": str(self.processes), **AGENT}},
                  "report": {"report": self.report()}, "repetition": {"report": self.repetition()}}
        for kind, frame in frames.items():
            (self.lab.directory / f"{name}.{kind}").write_text(json.dumps(frame, separators=(",", ":")) + "\n")
        host, port = address.split(":")
        pki = self.lab.cluster.authority.directory
        settings = {"host": host, "port": port, "trust": pki / "ca.crt", "authority-key": pki / "ca.key",
                    "uri": f"spiffe://{CLUSTER}/agent/{self.region.name}/{self.region.name}-%d",
                    "agents": agents, "seconds": seconds} | {kind: self.lab.directory / f"{name}.{kind}" for kind in frames}
        command = [*QUICKLY, compiled("agents", self.lab.directory), *(f"--{key}={value}" for key, value in settings.items())]
        return Program(command, self.lab.units.logs / f"{name}.log", self.lab.directory, self.region.network,
                       is_read=True, environment=PLAIN_TLS)

    def report(self) -> dict[str, Any]:
        """Reports every check as up."""
        checks = [{"application": one["application"], "check": one["check"], "subject": one["subject"], "status": "STATUS_UP",
                   "latest": {"outcome": "OUTCOME_PASSED", "summary": "HTTP 200", "took": "0.012s", "figures": {"connect_ms": 1.5}},
                   "age": "0.250s", "hasBeenUp": True} for one in self.assigned.get("checks", [])]
        return self.about | {"checks": checks}

    def repetition(self) -> dict[str, Any]:
        """Repeats the previous report."""
        return self.about | {"sameAs": "WHOLE", "ages": [250] * len(self.assigned.get("checks", []))}

    @property
    def about(self) -> dict[str, str]:
        return {"process": str(self.processes), "number": "NUMBER", "assignmentVersion": self.assigned["version"]}

    def assignment(self, address: str) -> dict[str, Any]:
        name = f"{self.region.name}-scout"
        self.lab.cluster.authority.issue("agent", self.region.name, name)
        files = self.lab.cluster.authority.files(name)
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        # A controller is known by the URI in its certificate, not by the name of its host.
        context.check_hostname = False
        context.load_verify_locations(files["trust"])
        context.load_cert_chain(files["certificate"], files["key"])
        process = f'"process":"{self.processes}"'
        host, port = address.split(":")
        with (in_network(self.region.network), socket.create_connection((host, int(port)), SECONDS_TO_ANSWER) as plain,
              context.wrap_socket(plain) as connection, connection.makefile("rw") as lines):
            lines.write(f'{{"hello":{{{process},{json.dumps(AGENT)[1:]}}}\n{{"report":{{{process},"number":"1"}}}}\n')
            lines.flush()
            return next(frame["assignment"] for frame in map(json.loads, lines) if "assignment" in frame)
