"""Installs, upgrades and removes the RPMs on a Debian with rpm and systemd; deploy/package.d/test starts this.

    rpms.py DIRECTORY NEW BASE OLD    NEW and OLD are directories that deploy/package has filled; BASE is a tree of debootstrap

Until the upgrade, the programs run on AlmaLinux 9's glibc and GCC 11's libstdc++, if `deploy/dev/install el9` has fetched them.
"""

import shutil
import sys
from pathlib import Path

from testbed.hosts.host import PROGRAMS, overlay
from testbed.hosts.systemd import SystemdHost
from testbed.paths import DEPLOY, ROOT
from testbed.suites.packages import trial
from testbed.support.answer import expect
from testbed.support.claims import prove
from testbed.support.programs import Failure, Program, run

EL9 = ROOT / ".build/el9"
#: What the RPMs may require by name. Libraries are required by soname, which check-symbols limits.
BASE_SYSTEM = {"/bin/sh", "coreutils", "systemd", "util-linux", "rtld(GNU_HASH)"}


def files(host: SystemdHost, packages: str) -> list[str]:
    return [f"/opt/{packages}/{file.name}" for file in host.file(f"/opt/{packages}").iterdir()]


def install(host: SystemdHost, packages: str) -> None:
    """rpm does not know what apt has installed, and only warns if a scriptlet fails."""
    answer = host.type(f"rpm --upgrade --nodeps /opt/{packages}/*.rpm")
    expect(answer.code == 0 and "scriptlet" not in answer.error, f"the RPMs are installed: {answer}")


def rpms_need_only_what_rhel_9_has(host: SystemdHost) -> None:
    host.apt("update")
    host.apt("install", "--no-install-recommends", "rpm", "libpq5", "libnftnl11", "iproute2", "nftables")
    install(host, "old")
    run(DEPLOY / "package.d/check-symbols", *(host.file(f"/usr/bin/{program}") for program in PROGRAMS))
    required = set(host.run("rpm", "--query", "--requires", "--package", *files(host, "new")).splitlines())
    expect({"libpq.so.5()(64bit)", "libnftnl.so.11()(64bit)"} <= required, f"dnf would install the libraries: {required}")
    others = {name for name in required if ".so." not in name and not name.startswith("rpmlib(")} - BASE_SYSTEM
    expect(not others, f"nothing else is required: {others}")


def programs_load_glibc_2_34(host: SystemdHost) -> None:
    """Changes only where the installed programs find their loader and libraries."""
    glibc = next(EL9.glob("*/sysroot/lib64"))
    place = host.file("/opt/el9")
    place.mkdir()
    for library in *glibc.glob("*.so.*"), EL9 / "lib/libstdc++.so.6", EL9 / "lib/libgcc_s.so.1":
        shutil.copy(library, place)
    loader = f"/opt/el9/{next(place.glob('ld-linux*')).name}"
    expect("version 2.34" in host.run(loader, "--version"), "this is glibc 2.34")
    for program in PROGRAMS:
        run("patchelf", "--set-interpreter", loader, "--force-rpath", "--set-rpath", "/opt/el9", host.file(f"/usr/bin/{program}"))
        loaded = host.run("env", "LD_TRACE_LOADED_OBJECTS=1", program)
        expect(all(f"/opt/el9/{name}.so.6" in loaded for name in ("libc", "libm", "libstdc++")), f"{program} loads them: {loaded}")
        host.run("env", "LD_BIND_NOW=1", program, "--version")


def rpms_upgrade_unnoticed(host: SystemdHost) -> None:
    """rpm runs the old package's removal scriptlets after the new package's own."""
    trial.upgrade(host, lambda: install(host, "new"))
    for unit in *trial.SERVICES, "holdfast-boot-fence":
        expect(host.show(unit, "UnitFileState") == "enabled", f"{unit} still starts at boot")


def rpms_leave_only_data_when_removed(host: SystemdHost) -> None:
    host.run("rpm", "--erase", *PROGRAMS)
    trial.expect_removed(host)
    left = host.run("find", "/usr", "/etc/systemd", "-name", "*holdfast*").split()
    expect(not left, f"no program or unit is left: {left}")


def main() -> int:
    work, new, base, old = map(Path, sys.argv[1:])
    host = SystemdHost(work)
    run("mount", "-t", "tmpfs", "tmpfs", "/run")
    overlay(base, work, host.root)
    for name, packages in ("old", old), ("new", new):
        run("install", "-D", "-t", host.file(f"/opt/{name}"), *packages.glob("*.rpm"))
    try:
        with trial.unbooted(host):
            prove(host, [rpms_need_only_what_rhel_9_has])
            if EL9.exists():
                prove(host, [programs_load_glibc_2_34, trial.fails_over_in_the_demo])
            else:
                print("SKIPPED: the programs were not run on glibc 2.34. Install micromamba, and run this again", flush=True)
        host.boot_into("multi-user.target")
        prove(host, [trial.runs_under_systemd, rpms_upgrade_unnoticed, rpms_leave_only_data_when_removed])
        return 0
    except Failure as failure:
        print(f"deploy/package.d/test: {failure}", file=sys.stderr)
        return 1
    finally:
        Program.end_all()


if __name__ == "__main__":
    sys.exit(main())
