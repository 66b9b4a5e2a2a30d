"""Fast-booting hosts: each has its own files, processes and packet filter, and a script in place of systemd."""

import errno
import os
import shlex
import shutil
import subprocess
from pathlib import Path

from testbed.hosts.host import PROGRAMS, Diary, overlay
from testbed.hosts.sites import Site, SiteHost
from testbed.paths import DEPLOY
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


def install_programs(binaries: Path, directory: Path) -> None:
    """Installs the programs that packages would provide, once for all hosts."""
    for place in "/usr/bin", "/usr/lib/postgresql", "/usr/lib/locale":
        overlay(place, directory / "shared" / Path(place).name, place)
    programs = {name: binaries / name for name in PROGRAMS}
    # AppArmor's profile for /usr/sbin/named would keep it away from the files of a host.
    for name, file in (programs | {"systemctl": HERE / "systemctl", "named": Path("/usr/sbin/named")}).items():
        Path("/usr/bin", name).touch()
        run("mount", "--bind", file, f"/usr/bin/{name}")


class NamespaceHost(SiteHost):
    timeout = PATIENCE

    def __init__(self, site: Site["NamespaceHost"], label: str, number: int, directory: Path, diary: Diary) -> None:
        super().__init__(site, label, number, diary)
        self.directory = directory / label
        self.disks = {place: self.directory / Path(place).name for place in OWN}
        self.holder: subprocess.Popen[str] | None = None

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
        self.write("/etc/systemd/system/named.service", "ExecStart=/usr/bin/named -g -n 1\n")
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
        self.connect(children(self.holder.pid)[0])

    def boot(self) -> None:
        self.power_on()
        self.do("systemctl boot")

    def power_off(self) -> None:
        super().power_off()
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

    def stored(self, path: str) -> Path:
        place = max((one for one in self.disks if Path(path).is_relative_to(one)), key=len)
        return self.disks[place] / Path(path).relative_to(place)

    def set_variables(self, **variables: str) -> None:
        """Applies to every process that starts later."""
        self.append("/etc/environment", "".join(f"{name}={shlex.quote(value)}\n" for name, value in variables.items()))

    def set_clock(self, unit: str, ahead: int) -> None:
        """Sets the unit's wall clock ahead by the given seconds, from its next start."""
        if not self.file("/etc/clock.so").exists():
            run("gcc", "-shared", "-fPIC", "-o", self.file("/etc/clock.so"), HERE / "clock.c")
        self.append(f"/etc/systemd/system/{unit}.service", f"Environment=LD_PRELOAD=/etc/clock.so CLOCK_AHEAD={ahead}\n")

    def step_clock(self, ahead: int) -> None:
        """Moves the clocks of `set_clock` while their units run."""
        self.file("/etc/clock.new").symlink_to(str(ahead))
        self.file("/etc/clock.new").replace(self.file("/etc/clock.ahead"))

    def fill(self, place: str, leaving: float = 0) -> None:
        """Fills the disk with an unrelated log file, leaving that fraction free."""
        with self.file(f"{place}/other.log").open("ab") as log:
            while True:
                usage = shutil.disk_usage(self.file(place))
                if (size := int(usage.free - usage.total * leaving)) <= 0:
                    return
                try:
                    os.posix_fallocate(log.fileno(), log.tell(), size)
                    return
                except OSError as error:
                    # A running program may have used some of the space since it was measured.
                    if error.errno != errno.ENOSPC:
                        raise

    # Programs

    def shell(self, command: str) -> list[str]:
        return ["nsenter", f"--target={self.process}", "--all", "env", "-i", "PATH=/usr/sbin:/usr/bin", "HOME=/srv",
                "sh", "-c", f"set -a; . /etc/environment; set +a; cd /srv\n{command}"]

    def serve(self, unit: str, command: str, kind: str = "simple") -> None:
        """Starts a site-specific service, and enables it at boot."""
        self.write(f"/etc/systemd/system/{unit}.service", f"Type={kind}\nExecStart={command}\n")
        self.do(f"systemctl enable {unit} && systemctl start {unit}")
