"""Uses Holdfast on a host as operators do; deploy/package.d/test starts this with mounts and processes of its own.

    trial.py DIRECTORY             on a Debian without Swift (host), from the packages before (old) and after (new) an upgrade
    trial.py DIRECTORY BINARIES    on a copy of this machine's system, with programs that are built: only that they run under systemd
"""

import json
import shutil
import sys
import time
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from pathlib import Path
from threading import Event

from testbed.hosts.host import PROGRAMS, overlay
from testbed.hosts.systemd import SystemdHost
from testbed.paths import DEPLOY, ROOT, TESTBED
from testbed.support.answer import expect
from testbed.support.claims import prove, wait_for
from testbed.support.programs import Failure, Program, run

SERVICES = ["holdfast-agent", "holdfast-controller"]
# In seconds.
LEASE = 15

# The other region's agent has its own network namespace, and so its own fence.
HERE, THERE = "192.0.2.1", "192.0.2.2"
CABLE = f"""
ip netns add west
ip link add west type veth peer name eth0 netns west
ip address add {HERE}/24 dev west
ip link set west up
ip -n west address add {THERE}/24 dev eth0
ip -n west link set eth0 up
ip -n west link set lo up
"""
# Runs beside this region's agent, which uses the default locations.
WEST = f"""
controllers: ["{HERE}:7420"]
fences: {{shop: {{ports: [5432]}}}}
tls: {{certificate: west.crt, key: west.key, trust: ca.crt, revocation_list: ca.crl}}
state_dir: /var/lib/holdfast/west
runtime_dir: /run/holdfast/west
"""
OPERATOR = f"""
controllers: ["{HERE}:7420"]
certificate: /etc/holdfast/ada.crt
key: /etc/holdfast/ada.key
trust: /etc/holdfast/ca.crt
"""
PLAN = f"""
version: 1
application: shop
detection:
  lease: {{ttl: {LEASE}s}}
regions:
  us-east-1: {{role: active}}
  us-west-2: {{role: standby}}
checks:
  page: {{uses: http, with: {{url: "http://127.0.0.1:7422/healthz"}}}}
"""


def installs_without_swift(host: SystemdHost) -> None:
    host.apt("update")
    install(host, "old")
    expect(not host.run("find", "/usr", "/opt", "-name", "libswift*"), "there is no Swift")
    for program in PROGRAMS:
        expect("(" in host.run(program, "--version"), f"{program} --version says its commit")


def fails_over_in_the_demo(host: SystemdHost) -> None:
    for folder in DEPLOY, TESTBED:
        place = host.root / "opt/holdfast" / folder.relative_to(ROOT)
        place.mkdir(parents=True)
        run("mount", "--bind", folder, place)
    facts = json.loads(host.run("/opt/holdfast/deploy/demo", "--once", "--output", "json", "--binaries", "/usr/bin"))
    expect(facts["ok"], f"the demo goes as it must: {facts['checks']}")


def runs_under_systemd(host: SystemdHost) -> None:
    """A controller and an agent, configured as in their examples, until the application may write."""
    host.run("sh", "-ec", CABLE)
    host.run("holdfast", "pki", "init", "--cluster", "acme", "--dir", "/root/pki")
    host.run("install", "-D", "-m", "644", "-t", "/etc/holdfast", "/root/pki/ca.crt", "/root/pki/ca.crl")
    issue(host, "agent", "root", "agent", "us-east-1", "east-1")
    issue(host, "west", "root", "agent", "us-west-2", "west-1")
    issue(host, "controller", "holdfast", "controller", "c1", "--ip", HERE)
    issue(host, "ada", "root", "operator", "ada")
    for name in "agent", "controller":
        example = host.read(f"/usr/share/doc/holdfast-{name}/examples/{name}.yaml")
        host.write(f"/etc/holdfast/{name}.yaml", example.replace("controller.acme.example", HERE))
    host.write("/etc/holdfast/west.yaml", WEST)
    host.write("/root/.config/holdfast/config.yaml", OPERATOR)
    host.write("/root/plan.yaml", PLAN)

    host.run("systemctl", "enable", "--now", "holdfast-controller")
    host.run("systemctl", "enable", "--now", "holdfast-boot-fence", "holdfast-agent")
    host.run("systemd-run", "--unit", "west", "ip", "netns", "exec", "west", "holdfast-agent", "--config", "/etc/holdfast/west.yaml")
    wait_for("both agents", lambda: are_connected(host))
    host.run("holdfast", "plan", "apply", "/root/plan.yaml", "--reason", "first")
    wait_for("the fence to open", lambda: is_open(host))
    for program in "holdfast-agent", "holdfast-controller":
        host.run(program, "--check")
    threads = host.run("sh", "-c", f"cat /proc/{host.main_process('holdfast-agent')}/task/*/stat || true").splitlines()
    # Names are not unique: a thread inherits that of the one that starts it.
    nice = {(fields[1], fields[18]) for fields in map(str.split, threads)}
    expect({("(hf-lease)", "-20"), ("(hf-fence)", "-20")} <= nice, f"the threads that renew the fence have priority: {nice}")


def survives_a_killed_agent(host: SystemdHost) -> None:
    """systemd starts it again before its lease ends."""
    killed = host.main_process("holdfast-agent")
    stays_open(host, lambda: host.run("systemctl", "kill", "--signal=KILL", "--kill-whom=main", "holdfast-agent"))
    wait_for("another agent", lambda: host.state("holdfast-agent") == "active" and host.main_process("holdfast-agent") != killed)


def upgrades_unnoticed(host: SystemdHost) -> None:
    upgrade(host, lambda: install(host, "new"))


def upgrade(host: SystemdHost, act: Callable[[], None]) -> None:
    """Every service runs the new program, and the application could write all the time."""
    before = {service: host.main_process(service) for service in SERVICES}
    stays_open(host, act)
    for service in SERVICES:
        expect(host.state(service) == "active" and host.main_process(service) != before[service], f"{service} was restarted")
    wait_for("both agents", lambda: are_connected(host))


def leaves_its_data_when_removed(host: SystemdHost) -> None:
    host.apt("remove", *PROGRAMS)
    expect_removed(host)


def expect_removed(host: SystemdHost) -> None:
    for service in SERVICES:
        expect(host.state(service) == "inactive", f"{service} has stopped")
    expect(not is_open(host), "the fence is closed")
    for path in "etc/holdfast/agent.yaml", "etc/holdfast/controller.yaml", "var/lib/holdfast/agent", "var/lib/holdfast/controller":
        expect((host.root / path).exists(), f"/{path} is left")


def leaves_nothing_when_purged(host: SystemdHost) -> None:
    host.run("systemctl", "stop", "west")
    host.run("sh", "-ec", "rm -r /etc/holdfast/west.* /etc/holdfast/ada.* /var/lib/holdfast/west /run/holdfast/west")
    host.apt("purge", *SERVICES)
    left = host.run("find", "/etc", "/run", "/usr", "/var", "-name", "*holdfast*").split()
    expect(not left, f"nothing is left: {left}")


def install(host: SystemdHost, packages: str) -> None:
    host.apt("install", *(f"/srv/{packages}/{file.name}" for file in (host.work / packages).glob("*.deb")))


def issue(host: SystemdHost, name: str, user: str, *holder: str) -> None:
    """A certificate and its key, which only that user can read, under the names of the examples."""
    made = json.loads(host.run("holdfast", "pki", "issue", *holder, "--dir", "/root/pki", "--output", "json"))
    for part, ending in ("certificate", "crt"), ("key", "key"):
        host.run("install", "-o", user, "-m", "600", made[part], f"/etc/holdfast/{name}.{ending}")


def are_connected(host: SystemdHost) -> bool:
    agents = json.loads(host.run("holdfast", "agents", "--output", "json"))
    return [one["isConnected"] for one in agents] == [True, True]


def is_open(host: SystemdHost) -> bool:
    """Whether the kernel's set holds the permission to write."""
    return "elements" in host.run("nft", "list", "set", "inet", "holdfast_shop", "lease")


def stays_open(host: SystemdHost, act: Callable[[], object]) -> None:
    """Monitors the fence during an action, and until any earlier lease would have expired."""
    is_over = Event()

    def closings() -> list[float]:
        found = []
        while not is_over.wait(0.05):
            if not is_open(host):
                found.append(round(time.monotonic() - began, 1))
        return found

    with ThreadPoolExecutor(1) as pool:
        began = time.monotonic()
        closed = pool.submit(closings)
        try:
            act()
            is_over.wait(LEASE + 2)
        finally:
            is_over.set()
        expect(not closed.result(), f"the fence stays open, but was closed after {closed.result()[:3]} s")


@contextmanager
def unbooted(host: SystemdHost) -> Iterator[None]:
    """With the mounts that commands need there, and this machine's network."""
    run("mount", "--bind", host.root, host.root)
    for kind, place in ("proc", "proc"), ("sysfs", "sys"), ("devtmpfs", "dev"):
        run("mount", "-t", kind, kind, host.root / place)
    run("mount", "--bind", host.work, host.root / "srv")
    shutil.copy("/etc/resolv.conf", host.root / "etc")
    yield
    run("umount", "--recursive", host.root)


def use_packages(host: SystemdHost) -> None:
    """Installed before systemd runs there, as in an image, and upgraded and removed under it."""
    with unbooted(host):
        prove(host, [installs_without_swift, fails_over_in_the_demo])
    host.boot_into("multi-user.target")
    prove(host, [runs_under_systemd, survives_a_killed_agent, upgrades_unnoticed, leaves_its_data_when_removed, leaves_nothing_when_purged])


def use_programs(host: SystemdHost, binaries: Path) -> None:
    """Nothing that is written there reaches this machine's system."""
    overlay("/", host.work, host.root)
    # The copy begins without what Holdfast has left on this machine.
    shutil.rmtree(host.root / "var/lib/holdfast", ignore_errors=True)
    for program in PROGRAMS:
        shutil.copy(binaries / program, host.root / "usr/bin")
    host.install_units()
    # Without the services of this machine. systemd makes the user.
    host.boot_into("basic.target")
    prove(host, [runs_under_systemd])


def main() -> int:
    host = SystemdHost(Path(sys.argv[1]))
    # What systemd-nspawn keeps there is gone with this process.
    run("mount", "-t", "tmpfs", "tmpfs", "/run")
    try:
        if binaries := sys.argv[2:]:
            use_programs(host, Path(binaries[0]))
        else:
            use_packages(host)
        return 0
    except Failure as failure:
        print(f"deploy/package.d/test: {failure}", file=sys.stderr)
        return 1
    finally:
        Program.end_all()


if __name__ == "__main__":
    sys.exit(main())
