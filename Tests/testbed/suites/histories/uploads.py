"""A directory as production."""

import hashlib
import os
import pwd
import random
from pathlib import Path

from testbed.suites.histories.server import Server


class Uploads:
    def __init__(self, server: Server, owner: str) -> None:
        self.server, self.root, self.generation = server, server.file("uploads"), 0
        self.owner: int = int(owner) if owner.isdigit() else pwd.getpwnam(owner).pw_uid
        server.do("mkdir -m 750 uploads uploads/{pictures,invoices,empty}; ln -s pictures uploads/link")
        for name in ".hidden", "Grüße aus Köln", "-rf", "two\nlines", "long" * 40:
            self.store(name)
        for number in range(20):
            self.store(f"pictures/{number}")
            self.store(f"invoices/{number}")

    def store(self, name: str) -> None:
        self.server.write(f"uploads/{name}", random.Random(f"{name} {self.generation}").randbytes(1500).hex(), 0o640)

    def change(self) -> None:
        self.generation += 1
        self.store("pictures/0")
        self.store(f"pictures/new-{self.generation}")
        self.server.do(f"rm uploads/pictures/{self.generation}; chown -hR {self.owner}:{self.owner} uploads")

    def state(self) -> str:
        if not self.root.exists():
            return "no directory"
        paths: list[Path] = [self.root, *sorted(self.root.rglob("*"))]
        digest = hashlib.sha256()
        for path in paths:
            status: os.stat_result = path.lstat()
            content: object = path.readlink() if path.is_symlink() else path.is_file() and path.read_bytes()
            digest.update(repr((path, status.st_mode, status.st_uid, status.st_gid, content)).encode())
        return f"{len(paths)} entries {digest.hexdigest()[:8]}"

    def suffer(self, disaster: str) -> None:
        self.server.do({"overwritten": "echo damaged | tee uploads/pictures/* uploads/ransom-note",
                        "emptied": "find uploads -mindepth 1 -delete", "deleted": "rm -r uploads"}[disaster])

    def write_error(self) -> str:
        user: str = f"setpriv --reuid={self.owner} --regid={self.owner} --clear-groups"
        return self.server.type(f"{user} tee -a uploads/new uploads/pictures/0", "more").error
