"""The console of the demo's cluster, for a browser outside the demo's namespaces."""

import os
import socket
import subprocess
import threading
from collections.abc import Callable
from contextlib import suppress
from typing import Any

from testbed.clients.console import SIGNED_IN, Console
from testbed.hosts.network import in_network
from testbed.support.programs import Failure

# deploy/demo has opened the namespaces that it was started in.
NETWORK, MOUNTS = (f"/proc/{os.getpid()}/fd/{number}" for number in (8, 9))


class Window:
    def __init__(self, testbed: Any) -> None:
        with in_network(NETWORK):
            self.outside = socket.create_server(("127.0.0.1", 0))
        self.console = Console(testbed, "--port", str(self.outside.getsockname()[1]))
        beside(self.pass_on)

    def open(self) -> None:
        """In the browser of the user who has started the demo, if there is a desktop."""
        if not {"DISPLAY", "WAYLAND_DISPLAY"} & set(os.environ) or "SSH_CONNECTION" in os.environ:
            return
        user = os.environ.get("SUDO_USER")
        command = ["nsenter", f"--net={NETWORK}", f"--mount={MOUNTS}", *(["runuser", "-u", user, "--"] if user else []), "xdg-open"]
        quiet = subprocess.DEVNULL
        subprocess.Popen([*command, self.console.address], stdin=quiet, stdout=quiet, stderr=quiet, start_new_session=True)

    def when_seen(self, act: Callable[[], None]) -> None:
        """As soon as a browser has signed in."""

        def wait() -> None:
            with suppress(Failure):
                while self.console.line() != SIGNED_IN:
                    pass
                act()

        beside(wait)

    def pass_on(self) -> None:
        while True:
            beside(self.join, self.outside.accept()[0])

    def join(self, browser: socket.socket) -> None:
        with suppress(OSError), browser, socket.create_connection(("127.0.0.1", self.console.port)) as console:
            beside(copy, browser, console)
            copy(console, browser)


def copy(source: socket.socket, target: socket.socket) -> None:
    with suppress(OSError):
        while piece := source.recv(65536):
            target.sendall(piece)
        target.shutdown(socket.SHUT_WR)


def beside(work: Callable[..., None], *arguments: Any) -> None:
    threading.Thread(target=work, args=arguments, daemon=True).start()
