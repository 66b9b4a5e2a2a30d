"""AWS services (moto) in the witness region's network, with signatures and permissions enforced."""

import json
import subprocess
import threading
from pathlib import Path
from typing import Any

from testbed.hosts.regions import WITNESS
from testbed.paths import ROOT
from testbed.support.programs import Failure

PORT = 5000
REGION = "us-east-1"


class AWS:
    """Exits with this process, on EOF of its standard input."""

    def __init__(self, directory: Path, is_local: bool = False) -> None:
        """With `is_local`, it listens on the loopback of this process's network instead."""
        address, entering = ("127.0.0.1", []) if is_local else (WITNESS.address, ["nsenter", f"--net={WITNESS.network}"])
        self.endpoint = f"http://{address}:{PORT}"
        # Held from a request until its answer.
        self.turn = threading.Lock()
        python, script = ROOT / ".build/python/bin/python3", ROOT / "Tests/Support/MockAWS/Server/aws.py"
        # At the priority of the cluster's programs, which would otherwise starve it on a busy machine.
        command = ["nice", "-n", "-10", *entering, str(python), str(script), str(PORT), address]
        log = (directory / "aws.log").open("w")
        self.process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=log, text=True)
        keys = self.read().split()
        if len(keys) != 2:
            raise Failure("there is no moto: run deploy/dev/install test")
        self.credentials = directory / "aws.credentials"
        self.credentials.write_text(f"[default]\naws_access_key_id = {keys[0]}\naws_secret_access_key = {keys[1]}\n")

    def read(self) -> str:
        return self.process.stdout.readline() if self.process.stdout else ""

    def request(self, *words: str) -> str:
        """Sends a command to Tests/Support/MockAWS/Server/aws.py."""
        with self.turn:
            if self.process.stdin:
                self.process.stdin.write("\t".join(words) + "\n")
                self.process.stdin.flush()
            answer = self.read().strip()
        if answer.startswith("failed: "):
            raise Failure(f"{words[0]} {answer}")
        return answer

    def call(self, service: str, operation: str, **parameters: Any) -> dict[str, Any]:
        """Makes a boto3 call as an administrator; `SERVICE@REGION` selects another region."""
        answer: dict[str, Any] = json.loads(self.request("CALL", service, operation, json.dumps(parameters)))
        return answer
