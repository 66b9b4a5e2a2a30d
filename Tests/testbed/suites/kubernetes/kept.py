"""Clusters that are kept after a scenario, and the commands that reach them through a socket."""

import importlib
import json
import os
import socket
import subprocess
import sys
import time
from contextlib import redirect_stdout, suppress
from pathlib import Path
from typing import TextIO

from testbed.paths import BUILD
from testbed.suites.kubernetes.attempt import SCENARIOS, attempt
from testbed.support.programs import DEADLINE

SOCKET: Path = BUILD / "kubernetes.socket"
LONGEST_REQUEST: int = 65536


def ask(words: list[str]) -> int:
    """The command writes to this process's output. Returns its exit status."""
    if words[0] == "again":
        words = ["again", str(SCENARIOS[words[1]]), *words[2:]]
    with socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET) as link:
        if link.connect_ex(str(SOCKET)):
            sys.exit("deploy/kubernetes: no clusters are kept; start them with deploy/kubernetes --keep SECONDS SCENARIO")
        socket.send_fds(link, [json.dumps(words).encode()], [sys.stdout.fileno()])
        return 0 if link.recv(1) == b"0" else 1


def serve(testbed: object, seconds: int) -> None:
    end = time.monotonic() + seconds
    SOCKET.unlink(missing_ok=True)
    with socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET) as server:
        server.bind(str(SOCKET))
        SOCKET.chmod(0o600)
        server.listen()
        print(f"the clusters are kept for {seconds} s, in {os.getcwd()}", flush=True)
        while (left := end - time.monotonic()) > 0:
            server.settimeout(left)
            # The time is up, or the caller has gone.
            with suppress(OSError), server.accept()[0] as link:
                request, (descriptor,), *_ = socket.recv_fds(link, LONGEST_REQUEST, 1)
                verb, *words = json.loads(request)
                if verb == "down":
                    end = 0
                with open(descriptor, "w", buffering=1) as output:
                    passed = verb == "down" or (again(testbed, words, output) if verb == "again" else execute(words, output))
                link.send(b"0" if passed else b"1")
    SOCKET.unlink(missing_ok=True)


def again(testbed: object, words: list[str], output: TextIO) -> bool:
    for module in [name for name in sys.modules if name.startswith("testbed.suites.kubernetes")]:
        del sys.modules[module]
    importlib.invalidate_caches()
    with redirect_stdout(output):
        return attempt(Path(words[0]), testbed, words[1:])


def execute(words: list[str], output: TextIO) -> bool:
    return subprocess.run(["timeout", str(DEADLINE), *words], stdout=output, stderr=output, check=False).returncode == 0
