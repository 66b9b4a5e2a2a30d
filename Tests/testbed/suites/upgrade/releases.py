"""The Debian packages of the previous release, and those of the tree under test."""

import re
import shutil
import subprocess
import tempfile
from dataclasses import dataclass
from pathlib import Path

from testbed.hosts.host import PROGRAMS
from testbed.paths import BUILD, DEPLOY, ROOT
from testbed.support.programs import Failure, run

CHANGELOG: Path = DEPLOY / "guide/changelog.md"


@dataclass(frozen=True)
class Release:
    number: str
    commit: str

    def packages(self) -> Path:
        """Builds them with that commit's own deploy/package, unless an earlier run has."""
        kept: Path = BUILD / "releases" / self.number
        # A package's version ends with the first 12 digits of its commit.
        if any(kept.glob(f"holdfast_*.{self.commit[:12]}*.deb")):
            return kept
        if not succeeds("git", "-C", ROOT, "cat-file", "-e", f"{self.commit}^{{commit}}"):
            raise Failure(f"this clone lacks commit {self.commit} of release {self.number}: run git fetch --unshallow, "
                          "or name that release's packages with --from")
        print(f"building the packages of {self.number}, once (about half an hour on two processors)", flush=True)
        kept.parent.mkdir(parents=True, exist_ok=True)
        with tempfile.TemporaryDirectory(prefix="building-", dir=kept.parent) as work:
            clone, output = Path(work, "clone"), Path(work, "packages")
            run("git", "clone", "--quiet", "--shared", "--no-checkout", ROOT, clone)
            run("git", "-C", clone, "checkout", "--quiet", self.commit)
            run(clone / "deploy/package", "--output", output)
            # An interrupted build leaves nothing that a later run would take for complete.
            shutil.rmtree(kept, ignore_errors=True)
            output.rename(kept)
        return kept


def previous() -> Release:
    """The changelog's first section is the release in development, and its second the previous one."""
    text: str = CHANGELOG.read_text() if CHANGELOG.exists() else ""
    sections: list[tuple[str, str]] = re.findall(r"(?ms)^## (\d+\.\d+\.\d+)\b(.*?)(?=^## |\Z)", text)
    if len(sections) < 2:
        raise Failure(f"{CHANGELOG} names no previous release: it needs two headings such as '## 0.1.0'")
    number, section = sections[1]
    if not (commit := re.search(r"(?m)^Commit `([0-9a-f]{7,40})`\.", section)):
        raise Failure(f"{CHANGELOG} names no commit for {number}: add a line that starts with 'Commit `HASH`.'")
    return Release(number, commit[1])


def package(binaries: Path, output: Path) -> Path:
    for program in (binaries / name for name in PROGRAMS):
        if not program.is_file():
            raise Failure(f"there is no program {program}")
        if "libswiftCore" in run("readelf", "--dynamic", program):
            raise Failure(f"{program} needs Swift's shared libraries, so it cannot be packaged: run deploy/package, "
                          "and pass --to .build/packages")
    run(DEPLOY / "package", "--binaries", binaries, "--fast", "--output", output)
    return output


def version(packages: Path) -> str:
    """Fails unless the directory has exactly one package of each program, because the guide's commands use wildcards."""
    for program in PROGRAMS:
        if (count := len(list(packages.glob(f"{program}_*.deb")))) != 1:
            raise Failure(f"{packages} has {count} files {program}_*.deb, and must have one")
    return str(run("dpkg-deb", "--field", next(packages.glob("holdfast_*.deb")), "Version")).strip()


def expect_newer(new: Path, old: Path) -> None:
    if not succeeds("dpkg", "--compare-versions", version(new), "gt", version(old)):
        raise Failure(f"there is nothing to upgrade: {version(new)} is not newer than {version(old)}")


def succeeds(*command: str | Path) -> bool:
    return subprocess.run(command, capture_output=True, check=False).returncode == 0
