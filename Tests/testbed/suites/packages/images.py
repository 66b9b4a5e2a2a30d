"""Builds the images and uses them as operators do; deploy/package.d/test starts this with mounts and processes of its own.

    images.py DIRECTORY PACKAGES BASE    everything is stored in DIRECTORY; BASE is a tree of debootstrap, and is only read
"""

import json
import os
import sys
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any

from testbed.hosts.host import overlay
from testbed.support.answer import expect
from testbed.support.claims import prove, wait_for
from testbed.support.programs import Failure, run

CONTROLLER, ACTIVE, STANDBY, OPERATOR = "10.3.0.5", "10.1.0.5", "10.2.0.5", "10.9.0.5"
HOSTS = [CONTROLLER, ACTIVE, STANDBY, OPERATOR]
IMAGES = {"controller": "holdfast-controller", "agent": "holdfast-agent", "holdfast": "holdfast"}
# In seconds, as `holdfast init` sets it for one controller.
LEASE = 15

# No cgroups and no journal: containers leave nothing on this machine, and need no systemd there.
ENGINE = """
[containers]
cgroups = "disabled"
log_driver = "k8s-file"
default_ulimits = []
[engine]
runtime = "crun"
cgroup_manager = "cgroupfs"
events_logger = "none"
image_copy_tmp_dir = "storage"
[network]
network_config_dir = "/run/networks"
"""
STORAGE = """
[storage]
driver = "overlay"
graphroot = "{}"
runroot = "/run/containers/storage"
"""
# As Debian's slim image: no systemd, no manuals, and no service starts when it is installed.
SLIM = r"""
FROM localhost/debootstrap
RUN dpkg --purge dbus dbus-bin dbus-daemon dbus-session-bus-common dbus-system-bus-common systemd-sysv systemd \
    && printf 'path-exclude /usr/share/%s/*\n' doc man >/etc/dpkg/dpkg.cfg.d/slim \
    && printf '#!/bin/sh\nexit 101\n' >/usr/sbin/policy-rc.d && chmod 755 /usr/sbin/policy-rc.d
"""
# A single controller's bundle has no etcd.env.
MEMBER = f"""
ETCD_DATA_DIR=/var/lib/holdfast/etcd
ETCD_LISTEN_CLIENT_URLS=https://0.0.0.0:7424
ETCD_ADVERTISE_CLIENT_URLS=https://{CONTROLLER}:7424
ETCD_LISTEN_PEER_URLS=http://127.0.0.1:7425
ETCD_CERT_FILE=/etc/holdfast/controller.crt
ETCD_KEY_FILE=/etc/holdfast/controller.key
"""


class Machines:
    """Hosts are network namespaces around one isolated router. Container and volume names end in the host's name."""

    def __init__(self, work: Path, packages: Path, base: Path) -> None:
        self.work, self.packages, self.base = work, packages, base
        self.desk = work / "desk"
        self.desk.mkdir()
        run("ip", "netns", "add", "router")
        run("ip", "netns", "exec", "router", "sh", "-c", "echo 1 >/proc/sys/net/ipv4/ip_forward")
        for number, host in enumerate(HOSTS):
            gateway = host.rsplit(".", 1)[0] + ".1"
            run("ip", "netns", "add", host)
            run("ip", "-n", "router", "-batch", "-", input=f"link add to{number} type veth peer name eth0 netns {host}\n"
                f"address add {gateway}/24 dev to{number}\nlink set to{number} up\n")
            run("ip", "-n", host, "-batch", "-",
                input=f"address add {host}/24 dev eth0\nlink set eth0 up\nlink set lo up\nroute add default via {gateway}\n")

    def on(self, host: str, *command: object, input: str | None = None) -> str:
        return run("nsenter", f"--net=/run/netns/{host}", *command, input=input)

    def container(self, host: str, *arguments: object, input: str | None = None) -> str:
        return self.on(host, "podman", "run", "--pull=never", "--http-proxy=false", "--network", "host", *arguments, input=input)

    def holdfast(self, *arguments: str) -> str:
        operator = self.desk / "acme/operator"
        access = ["--volume", f"{operator}:/root/.config/holdfast:ro"] if operator.exists() else []
        return self.container(OPERATOR, "--rm", "--volume", f"{self.desk}:/work", *access, "holdfast", *arguments)

    def ask(self, *arguments: str) -> Any:
        """None while the controller does not answer."""
        try:
            return json.loads(self.holdfast(*arguments, "--output", "json"))
        except Failure:
            return None

    def configure(self, host: str, program: str, script: str | None = None) -> None:
        """With that program's part of the host's bundle, unless there is another script."""
        self.container(host, "--rm", "-i", "--volume", f"config-{host}:/etc/holdfast", "--entrypoint", "sh", IMAGES[program],
                       "-s", program, input=script or (self.desk / "acme/hosts" / host).read_text())

    def start_controller(self, config: object = f"config-{CONTROLLER}") -> None:
        self.container(CONTROLLER, "--detach", "--name", f"controller-{CONTROLLER}", "--restart", "always", "--stop-timeout", "120",
                       "--volume", f"{config}:/etc/holdfast", "--volume", f"state-{CONTROLLER}:/var/lib/holdfast/controller",
                       "holdfast-controller")

    def start_agent(self, host: str) -> None:
        self.container(host, "--detach", "--name", f"agent-{host}", "--restart", "always",
                       "--cap-add", "NET_ADMIN", "--cap-add", "SYS_NICE", "--cap-add", "IPC_LOCK",
                       "--volume", f"config-{host}:/etc/holdfast:ro", "--volume", f"state-{host}:/var/lib/holdfast/agent",
                       "--volume", f"leases-{host}:/run/holdfast", "holdfast-agent")

    def remove(self, name: str) -> None:
        """Its program shuts down gracefully, and is not killed."""
        run("podman", "stop", name)
        code = run("podman", "inspect", "--format", "{{.State.ExitCode}}", name).strip()
        expect(code in ("0", "143"), f"{name} stops in order, but ended with {code}")
        run("podman", "rm", "--volumes", name)

    def user(self, name: str) -> str:
        """Of the container's first process."""
        return run("podman", "exec", name, "stat", "-c", "%U", "/proc/1").strip()

    def is_open(self, host: str) -> bool:
        """Whether the set in the host's kernel holds the permission to write."""
        return "elements" in self.on(host, "nft", "list", "set", "inet", "holdfast_shop", "lease")

    def are_connected(self) -> bool:
        return [one["isConnected"] for one in self.ask("agents") or []] == [True, True]


def builds_the_three_images(machines: Machines) -> None:
    archive, empty = machines.work / "base.tar", machines.work / "empty"
    empty.mkdir()
    run("tar", "--create", "--file", archive, "--directory", machines.base, "--exclude=./var/cache/apt/archives/*.deb", ".")
    run("podman", "import", "--change", "ENV PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin", archive,
        "localhost/debootstrap")
    archive.unlink()
    # Uses this machine's network to reach its Debian mirror. Any other isolation would create cgroups.
    build = ["podman", "build", "--pull=never", "--network", "host", "--isolation", "chroot", "--layers=false"]
    run(*build, "--tag", "localhost/base", "--file", "-", empty, input=SLIM)
    for target, image in IMAGES.items():
        run(*build, "--build-arg", "BASE=localhost/base", "--target", target, "--tag", image, machines.packages)
        expect("(" in machines.container(OPERATOR, "--rm", image, "--version"), f"{image} --version says its commit")
    # What the Helm chart relies on. The chart itself is not in /usr/share/doc, which slim images drop.
    for target, script in {"agent": "id -un", "controller": "holdfast --version; ls /usr/share/holdfast/chart/Chart.yaml"}.items():
        machines.container(OPERATOR, "--rm", "--user", "7420", "--entrypoint", "sh", IMAGES[target], "-ec", script)


def runs_from_bundles_in_volumes(machines: Machines) -> None:
    machines.holdfast("init", "acme", "--application", "shop", "--operator", "ada", "--active", f"us-east-1={ACTIVE}",
                      "--standby", f"us-west-2={STANDBY}", "--controller", f"eu-west-1={CONTROLLER}")
    machines.configure(CONTROLLER, "controller")
    machines.start_controller()
    for host in ACTIVE, STANDBY:
        machines.configure(host, "agent")
        machines.start_agent(host)
    wait_for("both agents", machines.are_connected)
    expect(machines.user(f"controller-{CONTROLLER}") == "holdfast", "the controller runs as holdfast")
    expect(not machines.is_open(ACTIVE), "the fence is closed without a plan")
    machines.holdfast("plan", "apply", "acme/shop.yaml", "--reason", "first plan")
    wait_for("the fence to open", lambda: machines.is_open(ACTIVE))
    expect(not machines.is_open(STANDBY), "the standby's fence is closed")
    run("podman", "exec", f"controller-{CONTROLLER}", "as-holdfast", "holdfast-controller", "--check")
    run("podman", "exec", f"agent-{ACTIVE}", "holdfast-agent", "--check")


def keeps_its_state_in_new_containers(machines: Machines) -> None:
    """The plan is not applied again, and the fence is open when every lease of the old containers has ended."""
    machines.remove(f"agent-{ACTIVE}")
    expect(machines.is_open(ACTIVE), "the fence stays open while the agent is replaced")
    machines.start_agent(ACTIVE)
    wait_for("both agents", machines.are_connected)
    machines.remove(f"controller-{CONTROLLER}")
    machines.start_controller()
    time.sleep(LEASE + 2)
    wait_for("both agents", machines.are_connected)
    wait_for("an open fence", lambda: machines.is_open(ACTIVE))
    expect("first plan" in machines.holdfast("journal", "tail", "-n", "1000", "--output", "json"), "the journal has the first plan")


def fences_when_the_agent_is_removed(machines: Machines) -> None:
    run("podman", "rm", "--force", "--time", "0", f"agent-{ACTIVE}")
    wait_for("the fence to close", lambda: not machines.is_open(ACTIVE))
    machines.start_agent(ACTIVE)
    wait_for("the fence to open", lambda: machines.is_open(ACTIVE))


def reads_a_key_of_the_host(machines: Machines) -> None:
    """A directory of the host instead of a volume: its key belongs to a user that the image does not have."""
    config = machines.work / "config"
    run("cp", "-r", run("podman", "volume", "inspect", "--format", "{{.Mountpoint}}", f"config-{CONTROLLER}").strip(), config)
    os.chown(config / "controller.key", 1234, 1234)
    machines.remove(f"controller-{CONTROLLER}")
    machines.start_controller(config)
    wait_for("both agents", machines.are_connected)
    expect(machines.user(f"controller-{CONTROLLER}") == "root", "the controller stays root")
    # Files that it wrote as root must not break a later start.
    machines.remove(f"controller-{CONTROLLER}")
    machines.start_controller()
    wait_for("both agents", machines.are_connected)


def runs_a_member_of_etcd(machines: Machines) -> None:
    """As the user holdfast, with the controller's certificate, and with data that outlives its container."""
    name = f"etcd-{CONTROLLER}"

    def etcdctl(*arguments: str) -> str:
        try:
            return run("podman", "exec", name, "etcdctl", "--endpoints", f"https://{CONTROLLER}:7424",
                       "--cacert", "/etc/holdfast/ca.crt", *arguments)
        except Failure:
            return ""

    def start() -> None:
        machines.container(CONTROLLER, "--detach", "--name", name, "--restart", "always",
                           "--volume", f"config-{CONTROLLER}:/etc/holdfast:ro", "--volume", f"{name}:/var/lib/holdfast/etcd",
                           "--entrypoint", "holdfast-etcd", "holdfast-controller")

    machines.configure(CONTROLLER, "controller", f"cat >/etc/holdfast/etcd.env <<END{MEMBER}END\n")
    start()
    wait_for("etcd to take a key", lambda: etcdctl("put", "region", "eu-west-1"))
    expect(machines.user(name) == "holdfast", "etcd runs as holdfast")
    machines.remove(name)
    start()
    wait_for("etcd to have the key", lambda: "eu-west-1" in etcdctl("get", "region"))


def keep_to(work: Path) -> None:
    """What podman writes goes into this directory, or is gone with this process."""
    run("mount", "-t", "tmpfs", "tmpfs", "/run")
    run("mount", "-t", "tmpfs", "tmpfs", "/dev/shm")
    # crun does not support both versions of cgroups side by side, even if it uses neither. Only this process loses sight of one.
    if os.path.ismount("/sys/fs/cgroup/unified"):
        run("umount", "/sys/fs/cgroup/unified")
    # podman's cache has a fixed place in /var/lib.
    overlay("/var/lib", work, "/var/lib")
    (work / "tmp").mkdir()
    (work / "containers.conf").write_text(ENGINE)
    (work / "storage.conf").write_text(STORAGE.format(work / "storage"))
    os.environ.update(CONTAINERS_CONF=f"{work}/containers.conf", CONTAINERS_STORAGE_CONF=f"{work}/storage.conf", TMPDIR=f"{work}/tmp")


def main() -> int:
    work, packages, base = (Path(argument).resolve() for argument in sys.argv[1:])
    claims: list[Callable[[Machines], None]] = [
        builds_the_three_images, runs_from_bundles_in_volumes, keeps_its_state_in_new_containers, fences_when_the_agent_is_removed,
        reads_a_key_of_the_host, runs_a_member_of_etcd,
    ]
    keep_to(work)
    machines = Machines(work, packages, base)
    try:
        prove(machines, claims)
    except Failure as failure:
        print(f"deploy/package.d/test: {failure}", file=sys.stderr)
        for name in run("podman", "ps", "--all", "--format", "{{.Names}}").split():
            print(f"== {name}\n" + run("sh", "-c", 'podman logs --tail 15 "$0" 2>&1', name), file=sys.stderr)
        return 1
    return 0


if __name__ == "__main__":
    sys.exit(main())
