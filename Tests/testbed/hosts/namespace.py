"""Hosts and the network between them. Each host has files, processes and a packet filter of its own; this process is their router."""

import ipaddress
import os
import shlex
import shutil
import subprocess
import time
from dataclasses import dataclass, field
from pathlib import Path

from testbed.paths import DEPLOY
from testbed.support.answer import DONE, Answer
from testbed.support.programs import Failure, children, run

HERE = Path(__file__).parent
#: In seconds, for everything that must happen: ten times what the longest of it takes on a quiet machine.
PATIENCE = 90
#: What a host has of its own besides /etc, and keeps when it loses its power.
OWN = ["/var/lib", "/var/log", "/srv"]
BOOT = """
set -e
hostname {label}
mount -t overlay -o lowerdir=/etc,upperdir={directory}/etc,workdir={directory}/overlay overlay /etc
mount -t tmpfs -o size=4m,mode=755 tmpfs /run
mount -t tmpfs tmpfs /dev/shm
install -d -o postgres -g postgres -m 2775 /run/postgresql
{mounts}
echo up
while :; do sleep 3600 & wait; done
"""


class Diary:
    """What was typed and answered, but for questions that wait, and what else happened: for the person who looks into a failure."""

    def __init__(self, file: Path) -> None:
        self.file, self.began = file.open("w", buffering=1), time.monotonic()

    def note(self, *lines: str) -> None:
        text = "\n".join(line for line in lines if line).strip().replace("\n", "\n        ")
        self.file.write(f"{time.monotonic() - self.began:6.1f}  {text}\n")


@dataclass(eq=False)
class Site:
    """A region, or the rest of the world: one network behind the router, with addresses for documentation (RFC 5737, 3849)."""

    name: str
    label: str
    ipv4: str
    ipv6: str
    is_ipv6: bool = False
    hosts: list["Host"] = field(default_factory=list)

    @property
    def network(self) -> ipaddress.IPv4Network | ipaddress.IPv6Network:
        return ipaddress.ip_network(self.ipv6 if self.is_ipv6 else self.ipv4)

    @property
    def router(self) -> str:
        return str(self.network[1])

    @property
    def first(self) -> "Host":
        return self.hosts[0]

    def build(self) -> None:
        ip(f"link add {self.label} type bridge", f"address add {self.router}/{self.network.prefixlen} dev {self.label}",
           f"link set {self.label} up")

    def cut(self, verdict: str) -> None:
        """Nothing gets in or out any more; its hosts still reach each other."""
        rules = f"iifname {self.label} oifname != {self.label} drop; oifname {self.label} iifname != {self.label} {verdict};"
        run("nft", "-f", "-", input=f"""table inet cut {{
            chain through {{ type filter hook forward priority -10; {rules} }}
            chain here {{ type filter hook input priority -10; iifname {self.label} meta l4proto {{ tcp, udp }} drop; }}
        }}\n""")

    @staticmethod
    def join() -> None:
        run("nft", "delete", "table", "inet", "cut")


def ip(*commands: str, inside: tuple[str, ...] = ()) -> None:
    run(*inside, "ip", "-batch", "-", input="\n".join(commands) + "\n")


def bracketed(host: str) -> str:
    """As it stands in a URL."""
    return f"[{host}]" if ":" in host else host


def prepare_router(binaries: Path, directory: Path) -> None:
    """Once for a world: the router, and the programs that packages would have put on every host."""
    settings = {"ipv4/ip_forward": 1, "ipv6/conf/all/forwarding": 1, "ipv6/conf/default/accept_dad": 0}
    for name, value in settings.items():
        Path("/proc/sys/net", name).write_text(f"{value}\n")
    ip("link set lo up")
    for place in "/usr/bin", "/usr/lib/postgresql", "/usr/lib/locale":
        upper, work = (directory / "shared" / f"{Path(place).name}-{kind}" for kind in ("upper", "work"))
        upper.mkdir(parents=True)
        work.mkdir()
        run("mount", "-t", "overlay", "-o", f"lowerdir={place},upperdir={upper},workdir={work}", "overlay", place)
    programs = {name: binaries / name for name in ("holdfast", "holdfast-agent", "holdfast-controller")}
    # AppArmor's profile for /usr/sbin/named would keep it away from the files of a host.
    for name, file in (programs | {"systemctl": HERE / "systemctl", "named": Path("/usr/sbin/named")}).items():
        Path("/usr/bin", name).touch()
        run("mount", "--bind", file, f"/usr/bin/{name}")


class Host:
    def __init__(self, site: Site, label: str, number: int, directory: Path, diary: Diary) -> None:
        self.site, self.label, self.number, self.directory, self.diary = site, label, number, directory / label, diary
        #: The name by which others know it, if not by its address.
        self.name: str | None = None
        self.disks = {place: self.directory / Path(place).name for place in OWN}
        self.holder: subprocess.Popen[str] | None = None
        self.process, self.boots = 0, 0
        site.hosts.append(self)

    @property
    def address(self) -> str:
        return str(self.site.network[self.number])

    @property
    def known(self) -> str:
        return self.name or self.address

    # Power

    def install(self, resolver: str) -> None:
        """A fresh Debian with the packages."""
        for folder in (self.directory / "etc", self.directory / "overlay", *self.disks.values()):
            folder.mkdir(parents=True)
        self.power_on()
        # It may be a link into /run.
        self.file("/etc/resolv.conf").unlink(missing_ok=True)
        self.write("/etc/resolv.conf", f"nameserver {resolver}\n")
        self.write("/etc/hosts", "127.0.0.1 localhost\n::1 localhost\n")
        self.write("/etc/nsswitch.conf", "passwd: files\ngroup: files\nhosts: files dns\n")
        self.write("/etc/environment", "LANG=C.UTF-8\n")
        self.write("/etc/systemd/enabled", "")
        for place in "/etc/holdfast", "/etc/postgresql":
            shutil.rmtree(self.file(place), ignore_errors=True)
        for unit in (DEPLOY / "systemd").iterdir():
            self.write(f"/etc/systemd/system/{unit.name}", unit.read_text())
        if "\nholdfast:" not in self.read("/etc/passwd"):
            self.append("/etc/passwd", "holdfast:x:64020:64020::/nonexistent:/usr/sbin/nologin\n")
            self.append("/etc/group", "holdfast:x:64020:\n")

    def power_on(self) -> None:
        mounts = "\n".join(f"mount --bind {disk} {place}" for place, disk in self.disks.items())
        script = BOOT.format(label=self.label, directory=self.directory, mounts=mounts)
        apart = ["unshare", "--net", "--mount", "--uts", "--ipc", "--pid", "--mount-proc", "--kill-child"]
        self.holder = subprocess.Popen([*apart, "sh", "-c", script], stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, text=True)
        if not self.holder.stdout or self.holder.stdout.readline() != "up\n":
            raise Failure(f"the host {self.label} does not boot")
        self.process, self.boots = children(self.holder.pid)[0], self.boots + 1
        plug, hardware = f"{self.label}.{self.boots}", f"02:00:00:00:00:{self.number:02x}"
        ip(f"link add {plug} type veth peer name eth0 address {hardware} netns {self.process}",
           f"link set {plug} master {self.site.label} up")
        ip("link set lo up", f"address add {self.address}/{self.site.network.prefixlen} dev eth0 nodad", "link set eth0 up",
           f"route add default via {self.site.router}", inside=("nsenter", f"--target={self.process}", "--net"))

    def boot(self) -> None:
        self.power_on()
        self.do("systemctl boot")

    def power_off(self) -> None:
        self.diary.note(f"{self.label} loses its power")
        ip(f"link delete {self.label}.{self.boots}")
        os.kill(self.process, 9)
        if self.holder:
            self.holder.wait()

    def add_disk(self, place: str, megabytes: int, owner: str = "root") -> None:
        disk = self.directory / f"disk-{len(self.disks)}"
        disk.mkdir()
        # Only what is mounted before a host boots is seen there.
        run("mount", "-t", "tmpfs", "-o", f"size={megabytes}m,mode=755", "tmpfs", disk)
        shutil.chown(disk, owner)
        self.file(place).mkdir(parents=True, exist_ok=True)
        self.disks[place] = disk
        self.power_off()
        self.boot()

    # Files

    def file(self, path: str) -> Path:
        return Path(f"/proc/{self.process}/root{path}")

    def read(self, path: str) -> str:
        return self.file(path).read_text(errors="replace")

    def write(self, path: str, text: str, mode: int | None = None) -> None:
        file = self.file(path)
        file.parent.mkdir(parents=True, exist_ok=True)
        # From here, an absolute link would lead to a file of the real machine.
        if file.is_symlink() and file.readlink().is_absolute():
            file.unlink()
        file.write_bytes(text.encode())
        if mode is not None:
            file.chmod(mode)

    def append(self, path: str, text: str) -> None:
        self.write(path, self.read(path) + text)

    def set_variables(self, **variables: str) -> None:
        """For all that starts from now on."""
        self.append("/etc/environment", "".join(f"{name}={shlex.quote(value)}\n" for name, value in variables.items()))

    def set_clock(self, unit: str, ahead: int) -> None:
        """From its next start on, that unit sees a wall clock that is so many seconds ahead."""
        if not self.file("/etc/clock.so").exists():
            run("gcc", "-shared", "-fPIC", "-o", self.file("/etc/clock.so"), HERE / "clock.c")
        self.append(f"/etc/systemd/system/{unit}.service", f"Environment=LD_PRELOAD=/etc/clock.so CLOCK_AHEAD={ahead}\n")

    def fill(self, place: str, leaving: float = 0) -> None:
        """Somebody's log takes all but that share of a disk."""
        with self.file(f"{place}/other.log").open("ab") as log:
            room = shutil.disk_usage(self.file(place))
            os.posix_fallocate(log.fileno(), log.tell(), int(room.free - room.total * leaving))

    # Programs

    def type(self, command: str, text: str = "", is_noted: bool = True) -> Answer:
        """As root in a shell; `text` is its input."""
        shell = ["env", "-i", "PATH=/usr/sbin:/usr/bin", "HOME=/srv", "sh", "-c", f"set -a; . /etc/environment; set +a; cd /srv\n{command}"]
        try:
            done = subprocess.run(["nsenter", f"--target={self.process}", "--all", *shell], input=text, capture_output=True,
                                  check=False, encoding="utf-8", errors="replace", timeout=PATIENCE)
        except subprocess.TimeoutExpired as late:
            raise Failure(f"`{command}` on {self.label} does not end:\n{(late.stdout or b'').decode(errors='replace')}") from late
        if is_noted:
            self.diary.note(f"{self.label}$ {command}", done.stdout, done.stderr, f"[{done.returncode}]" if done.returncode else "")
        return Answer(command, done.returncode, done.stdout, done.stderr)

    def do(self, command: str, text: str = "") -> str:
        """The same for what has to work."""
        return self.type(command, text).must_be(DONE).text

    def serve(self, unit: str, command: str, kind: str = "simple") -> None:
        """A service of people's own, now and after every boot."""
        self.write(f"/etc/systemd/system/{unit}.service", f"Type={kind}\nExecStart={command}\n")
        self.do(f"systemctl enable {unit} && systemctl start {unit}")
