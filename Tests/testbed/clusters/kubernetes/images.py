"""Container images made of busybox and files of this machine, as archives that containerd imports."""

import hashlib
import json
import re
import shutil
import subprocess
import tempfile
from collections.abc import Iterable, Iterator
from contextlib import contextmanager
from pathlib import Path

from testbed.clusters.kubernetes.control_plane import TOOLS
from testbed.paths import DEPLOY
from testbed.support.programs import run

REGISTRY: str = "registry.example.com"
RUNTIME: Path = TOOLS / "runtime"
POSTGRESQL = Path("/usr/lib/postgresql/15")
PATH: str = f"/usr/bin:/bin:{POSTGRESQL}/bin"
USERS: dict[str, int] = {"root": 0, "postgres": 26, "holdfast": 7420}


def copy(root: Path, files: Iterable[Path | str]) -> None:
    run("cp", "--recursive", "--dereference", "--parents", "--target-directory", root, *files)


def add_libraries(root: Path, *programs: Path | str) -> None:
    listed = subprocess.run(["ldd", *programs], capture_output=True, text=True, check=False).stdout
    copy(root, set(re.findall(r"(/\S+) \(0x", listed)))


@contextmanager
def image(archive: Path, *entrypoint: str, volumes: Iterable[str] = ()) -> Iterator[Path]:
    """Yields the root to fill. The image is named after the archive, and has the tags 1 and 2, for upgrades."""
    with tempfile.TemporaryDirectory(dir=archive.parent) as name:
        work, root = Path(name), Path(name, "root")
        for folder in ("bin", "etc", "tmp", "usr/bin"):
            (root / folder).mkdir(parents=True)
        (root / "tmp").chmod(0o1777)
        for applet in set(run(shutil.copy(RUNTIME / "bin/busybox", root / "bin"), "--list").split()) - {"busybox"}:
            (root / "bin" / applet).symlink_to("busybox")
        shutil.copy(RUNTIME / "usr/bin/tini-static", root / "usr/bin/tini")
        (root / "etc/passwd").write_text("".join(f"{user}:x:{uid}:{uid}::/tmp:/bin/sh\n" for user, uid in USERS.items()))
        (root / "etc/group").write_text("".join(f"{user}:x:{uid}:\n" for user, uid in USERS.items()))
        yield root
        run("tar", "-C", root, "--mode=a+rX", "-cf", work / "layer.tar", ".")
        with open(work / "layer.tar", "rb") as layer:
            digest = hashlib.file_digest(layer, "sha256").hexdigest()
        (work / "config.json").write_text(json.dumps({
            "architecture": run("dpkg", "--print-architecture").strip(), "os": "linux",
            "config": {"Env": [f"PATH={PATH}"], "Entrypoint": entrypoint, "Volumes": {path: {} for path in volumes}},
            "rootfs": {"type": "layers", "diff_ids": [f"sha256:{digest}"]}}))
        tags = [f"{REGISTRY}/{archive.stem}:{tag}" for tag in (1, 2)]
        (work / "manifest.json").write_text(json.dumps([{"Config": "config.json", "RepoTags": tags, "Layers": ["layer.tar"]}]))
        run("tar", "-C", work, "-cf", archive, "manifest.json", "config.json", "layer.tar")


def busybox(directory: Path) -> Path:
    """Without a command it pauses, so it is the sandbox of pods too."""
    with image(archive := directory / "busybox.tar", "catatonit", "-P") as root:
        shutil.copy(RUNTIME / "usr/bin/catatonit", root / "usr/bin")
    return archive


def postgresql(directory: Path) -> Path:
    programs = [POSTGRESQL / "bin" / name for name in ("postgres", "initdb", "pg_ctl", "pg_basebackup", "psql")]
    programs += [POSTGRESQL / f"lib/{name}.so" for name in ("plpgsql", "dict_snowball", "libpqwalreceiver")]
    shared = [path for path in Path("/usr/share/postgresql/15").iterdir() if path.name != "man"]
    with image(archive := directory / "postgresql.tar") as root:
        copy(root, [*programs, *shared, "/usr/share/zoneinfo/UTC"])
        add_libraries(root, *programs)
    return archive


def holdfast(directory: Path, binaries: Path, role: str) -> Path:
    """The agent's or the controller's, with the paths of deploy/package.d/Dockerfile."""
    name = f"holdfast-{role}"
    init = ["tini", "-s", "--"] if role == "agent" else []
    volumes = [f"/var/lib/holdfast/{folder}" for folder in ([role] if role == "agent" else [role, "etcd"])]
    archive = directory / f"{name}.tar"
    with image(archive, *init, name, "--config", f"/etc/holdfast/{role}.yaml", volumes=volumes) as root:
        for program in [name] if role == "agent" else [name, "holdfast"]:
            run("strip", "-o", root / "usr/bin" / program, binaries / program)
            add_libraries(root, binaries / program)
        if role == "controller":
            copy(root, etcd := ["/usr/bin/etcd", "/usr/bin/etcdctl"])
            add_libraries(root, *etcd)
            run("install", DEPLOY / "package.d" / name / "holdfast-etcd", root / "usr/bin")
    return archive
