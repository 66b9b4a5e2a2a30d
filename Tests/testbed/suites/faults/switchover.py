"""A switchover that can be held in any step, without a change to the plan or the programs.

Each barrier blocks something that its step needs, and is set while an earlier step is held, so no step can slip past.
"""

import time
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager, suppress
from pathlib import Path

from testbed.clusters.namespace import NamespaceCluster
from testbed.hosts.namespace import NamespaceHost
from testbed.suites.faults.injection import Fault, Injector
from testbed.support.answer import DONE, expect

OUTPUT: str = "/var/log/switchover.log"
EXIT_CODE: str = "/run/switchover.code"
#: In seconds: `fence` waits no longer for a shutdown, so no barrier holds it longer.
FORCED_SHUTDOWN: int = 3


class Switchover:
    def __init__(self, cluster: NamespaceCluster, injector: Injector) -> None:
        self.cluster: NamespaceCluster = cluster
        self.injector: Injector = injector
        self.source: NamespaceHost = cluster.servers.home
        self.target: NamespaceHost = cluster.servers.away

    def start(self) -> None:
        self.cluster.desk.write(OUTPUT, "")
        self.cluster.desk.do(f"(holdfast switchover shop --reason test; echo $? >{EXIT_CODE}.new; mv {EXIT_CODE}.new {EXIT_CODE}) "
                             f">{OUTPUT} 2>&1 &")

    @property
    def code(self) -> int | None:
        """None until the command has exited."""
        return int(self.cluster.desk.read(EXIT_CODE)) if self.cluster.desk.file(EXIT_CODE).exists() else None

    @property
    def output(self) -> str:
        return self.cluster.desk.read(OUTPUT)

    @contextmanager
    def held_in(self, step: str) -> Iterator[None]:
        """Starts the move; the block runs while that step does."""
        if step == "fence":
            with self.suspended(self.source, "checkpointer"):
                self.start()
                yield from self.during_shutdown()
            return
        self.source.write("/srv/barriers", Path(__file__).with_name("systemctl").read_text(), 0o755)
        self.source.do("cp /usr/bin/systemctl /srv/systemctl && mount --bind /srv/barriers /usr/bin/systemctl")
        self.arm("stop")
        self.start()
        with ExitStack() as barriers:
            with self.held_at("stop"):
                if step in ("read-only", "rejoin"):
                    self.arm("start")
                else:
                    barriers.enter_context(self.barrier(step))
            # The parallel branch of the runbook finishes first, so that each case has one order of events.
            if step == "read-only":
                barriers.enter_context(self.held_at("start"))
                self.wait_until_running(step, after="verify")
            elif step == "rejoin":
                with self.held_at("start"):
                    barriers.enter_context(self.suspended(self.source, "checkpointer"))
                yield from self.during_shutdown()
                return
            else:
                self.wait_until_running(step, after="read-only")
            if step == "promote":
                self.cluster.wait("the promotion to be requested", self.target.file(f"{self.cluster.servers.data}/promote").exists)
            yield

    def barrier(self, step: str) -> Fault:
        if step == "promote":
            return self.frozen_recovery()
        controller: NamespaceHost = self.cluster.controller
        if step == "dns":
            return self.injector.filtered(self.cluster.names.host, input=f"ip saddr {controller.address} drop")
        # The user is the controller's: the agent on its host keeps checking.
        return self.injector.filtered(controller, output=f"meta skuid holdfast ip daddr {self.target.address} tcp dport 80 drop")

    def suspended(self, host: NamespaceHost, process: str) -> Fault:
        return self.injector.suspended(host, [self.pid(host, process)])

    @contextmanager
    def frozen_recovery(self) -> Iterator[None]:
        """SIGSTOP would not hold a promotion: the agent continues a suspended startup process."""
        self.target.write("/srv/freeze.py", Path(__file__).with_name("freeze.py").read_text())
        tracer: str = self.target.do(f"/usr/bin/python3 /srv/freeze.py {self.pid(self.target, 'startup')} 2>&1 | cat").strip()
        expect(tracer.isdecimal(), f"the startup process is frozen: {tracer}")
        yield
        self.injector.signal(self.target, "KILL", [tracer])

    def pid(self, host: NamespaceHost, process: str) -> str:
        """The colon excludes a client's backend, whose title also ends in 'startup' for a moment."""
        return host.do(f"pgrep -P {self.injector.postmaster(host)} -f ': {process}'").strip()

    def during_shutdown(self) -> Iterator[None]:
        """Yields before the source's shutdown checkpoint, so the standby still lacks the last WAL."""
        file: str = f"{self.cluster.servers.data}/postmaster.pid"

        def is_stopping() -> bool:
            with suppress(FileNotFoundError):
                return "stopping" in self.source.read(file)
            return False

        self.cluster.wait("the source's shutdown", lambda: is_stopping() or self.code is not None)
        expect(is_stopping(), f"the move shuts the source down: {self.output}")
        forced: float = self.source.file(file).stat().st_mtime + FORCED_SHUTDOWN
        yield
        expect(time.time() < forced, "the fault is injected before the shutdown is forced")

    def arm(self, verb: str) -> None:
        self.source.write(f"/run/{verb}.armed", "")

    @contextmanager
    def held_at(self, verb: str) -> Iterator[None]:
        reached: Path = self.source.file(f"/run/{verb}.reached")
        self.cluster.wait(f"the move to {verb} the source's server", lambda: reached.exists() or self.code is not None)
        expect(reached.exists(), f"the move gets to {verb} the source's server: {self.output}")
        yield
        reached.unlink()

    def wait_until_running(self, step: str, after: str) -> None:
        def is_running() -> bool:
            states: dict[str, str] = {one["id"]: one["state"] for one in self.cluster.holdfast(
                "executions show shop-1 --output json", is_noted=False).must_be(DONE).view["steps"]}
            expect(states[step] != "succeeded" and self.code is None, f"the barrier holds {step}: {self.output}")
            return (states[step], states[after]) == ("running", "succeeded")

        self.cluster.wait(f"{step} to run after {after}", is_running)
