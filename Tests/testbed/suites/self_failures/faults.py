"""The faults of a systemd service. Each is a context manager that injects on entry, and repairs on exit."""

from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager, contextmanager
from dataclasses import dataclass
from pathlib import Path

from testbed.hosts.systemd import Machine
from testbed.support.answer import expect
from testbed.support.claims import wait_for
from testbed.support.programs import run


@dataclass(frozen=True)
class Service:
    """One process of the system under test, and what its faults need to know."""

    host: Machine
    unit: str
    configuration: str
    #: A text in its configuration, and the same with a wrong port.
    typo: tuple[str, str]
    #: The key is beside it. So is that of `authority`, which is a path of this process.
    certificate: str
    authority: Path
    #: The TCP ports by which it reaches the control plane or is reached, and those by which it reaches its peers.
    ports: tuple[int, ...]
    peer_ports: tuple[int, ...] = ()
    #: The mount points and sizes of the file systems that only it writes to.
    disks: tuple[tuple[str, str], ...] = ()
    #: The file with which the host would renew the certificate.
    issuer: str | None = None
    #: A controller's planned stop extends the leases, which would hide the fault that follows.
    is_killed_to_restart: bool = False

    def signal(self, name: str) -> None:
        self.host.do(f"systemctl kill --kill-whom=main --signal={name} {self.unit}")

    def start(self) -> None:
        """A broken service never becomes ready, so this does not wait."""
        self.host.do(f"systemctl reset-failed {self.unit}; systemctl start --no-block {self.unit}")

    def stop(self) -> None:
        self.end("stop")

    def restart(self) -> None:
        before: str = self.host.show(self.unit, "InvocationID")
        self.end("restart --no-block")
        wait_for(f"{self.unit} to restart", lambda: self.host.show(self.unit, "InvocationID") != before)

    def end(self, verb: str) -> None:
        kill: str = f"systemctl kill --signal=KILL {self.unit}; " if self.is_killed_to_restart else ""
        self.host.do(f"systemctl reset-failed {self.unit}; {kill}systemctl {verb} {self.unit}")


@contextmanager
def restarted(service: Service) -> Iterator[None]:
    service.host.do(f"systemctl restart {service.unit}")
    yield


@contextmanager
def crashed(service: Service) -> Iterator[None]:
    """systemd restarts it."""
    service.signal("KILL")
    yield


@contextmanager
def stalled(service: Service) -> Iterator[None]:
    """systemd's watchdog kills and restarts it."""
    service.signal("STOP")
    yield


@contextmanager
def killed(service: Service) -> Iterator[None]:
    """It stays down."""
    folder: str = f"/run/systemd/system/{service.unit}.service.d"
    service.host.do(f"mkdir -p {folder} && printf '[Service]\\nRestart=no\\n' >{folder}/down.conf && systemctl daemon-reload")
    service.signal("KILL")
    yield
    service.host.do(f"rm {folder}/down.conf && systemctl daemon-reload")
    service.start()


@contextmanager
def stopped(service: Service) -> Iterator[None]:
    service.host.do(f"systemctl stop {service.unit}")
    yield
    service.start()


@contextmanager
def hung(service: Service) -> Iterator[None]:
    """No watchdog ends it."""
    service.host.do("systemctl service-watchdogs no")
    service.signal("STOP")
    yield
    service.signal("CONT")
    service.host.do("systemctl service-watchdogs yes")


@contextmanager
def replaced(service: Service, path: str, text: str) -> Iterator[None]:
    """Restarts the service with that text in the file."""
    original: str = service.host.read(path)
    expect(text != original, f"the fault changes {path} on {service.host.label}")
    service.host.write(path, text)
    service.restart()
    yield
    service.host.write(path, original)
    service.restart()


def mistyped(service: Service) -> AbstractContextManager[None]:
    return replaced(service, service.configuration, service.host.read(service.configuration).replace(*service.typo))


@contextmanager
def expired(service: Service) -> Iterator[None]:
    file: Path = service.host.file(service.certificate)
    request: str = run("openssl", "x509", "-x509toreq", "-in", file, "-key", file.with_suffix(".key"), "-copy_extensions", "copy")
    text: str = run("openssl", "x509", "-req", "-copy_extensions", "copy", "-days", "-1", "-CA", service.authority,
                    "-CAkey", service.authority.with_suffix(".key"), input=request)
    if service.issuer:
        service.host.do(f"mv {service.issuer} {service.issuer}.off")
    with replaced(service, service.certificate, text):
        yield
        if service.issuer:
            service.host.do(f"mv {service.issuer}.off {service.issuer}")


@contextmanager
def filtered(service: Service, ports: tuple[int, ...]) -> Iterator[None]:
    """Drops what the host sends to or from these ports, except to itself."""
    table: str = f"table inet fault-{service.unit}"
    rules: str = "".join(f"oifname != lo tcp {end} {port} drop; " for port in ports for end in ("sport", "dport"))
    service.host.do(f"nft 'add {table} {{ chain out {{ type filter hook output priority -400; {rules}}}; }}'")
    yield
    service.host.do(f"nft delete {table}")


def blocked(service: Service) -> AbstractContextManager[None]:
    return filtered(service, service.ports)


def isolated(service: Service) -> AbstractContextManager[None]:
    """It reaches neither the control plane nor its peers. Replication and the application's port stay open."""
    return filtered(service, service.ports + service.peer_ports)


@contextmanager
def full(service: Service) -> Iterator[None]:
    """Filled while the service is down: one that runs may live on space that it has reserved."""
    service.stop()
    for place, _ in service.disks:
        expect("No space left" in service.host.type(f"mountpoint -q {place} && cat /dev/zero >{place}/ballast").error, f"{place} is full")
    service.start()
    yield
    service.host.do("rm " + " ".join(f"{place}/ballast" for place, _ in service.disks))
    service.start()


FAULTS: dict[str, Callable[[Service], AbstractContextManager[None]]] = {
    one.__name__: one for one in (restarted, crashed, stalled, killed, stopped, hung, mistyped, expired, blocked, isolated, full)}
