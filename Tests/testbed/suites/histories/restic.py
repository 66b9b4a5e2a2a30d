"""Nightly snapshots in a restic repository."""

import base64
import hashlib
import json
import os
import subprocess
from pathlib import Path

from testbed.suites.histories.nightly import NightlyHistory
from testbed.suites.histories.server import HOME
from testbed.suites.histories.uploads import Uploads

PASSWORD: str = "example"


class ResticHistory(NightlyHistory):
    def set_up(self) -> None:
        self.production = Uploads(self.server, self.recipe.data_owner)
        self.server.write("password", PASSWORD, 0o600)
        create_repository(self.server.file("backups"))
        restic: dict[str, str] = {"repository": f"{HOME}/backups", "password_file": f"{HOME}/password"}
        self.server.configure({"backups": {"main": {"files": {"path": f"{HOME}/uploads", "restic": restic}}}})

    def back_up(self, moment: int, defect: str) -> str:
        path: str = f"{HOME}/uploads"
        if defect == "staging":
            path = f"{HOME}/staging/uploads"
            self.server.do(f"mkdir -p staging; cp -a uploads staging; echo staging >{path}/pictures/0")
        if defect == "missing pack":
            # No later snapshot may share the pack.
            self.server.do("cp -aT backups/data packs; cp -aT backups/index index")
        mistake: str = {"no data": f"--exclude='{path}/*'", "incomplete": "--exclude=invoices"}.get(defect, "")
        output: str = self.server.do(
            f"export TZ={self.recipe.job_zone}; restic -q --json --no-cache -r backups -p password backup --force {path} "
            f"--compression={self.recipe.compression} --time \"$(date -d @{moment} '+%F %T')\" {mistake}")
        if defect == "missing pack":
            self.server.do("rm -r backups/{data,index}; mv packs backups/data; mv index backups")
        name: str = json.loads(output.splitlines()[-1])["snapshot_id"][:8]
        self.server.do(f"touch -d @{moment + 1} backups/snapshots/{name}*")
        return name


def create_repository(path: Path) -> None:
    """Like `restic init`, whose key would cost every restic command half a second of processor time."""
    master, salt = os.urandom(64), os.urandom(64)
    keys: dict[str, object] = {"encrypt": master[:32], "mac": {"k": master[32:48], "r": master[48:]}}
    derived: bytes = hashlib.scrypt(PASSWORD.encode(), salt=salt, n=2, r=1, p=1)
    key: bytes = encode({"kdf": "scrypt", "N": 2, "r": 1, "p": 1, "salt": salt, "data": seal(encode(keys), derived)})
    for folder in "data", "index", "keys", "locks", "snapshots":
        (path / folder).mkdir()
    (path / "keys" / hashlib.sha256(key).hexdigest()).write_bytes(key)
    config: bytes = encode({"version": 2, "id": os.urandom(32).hex(), "chunker_polynomial": "25b468838dcb75"})
    (path / "config").write_bytes(seal(config, master))


def encode(value: dict[str, object]) -> bytes:
    return json.dumps(value, default=lambda data: base64.b64encode(data).decode()).encode()


def seal(plaintext: bytes, key: bytes) -> bytes:
    """AES-256-CTR with Poly1305-AES, as restic stores everything."""
    def openssl(arguments: str, data: bytes) -> bytes:
        return subprocess.check_output(["openssl", *arguments.split()], input=data)

    nonce: bytes = os.urandom(16)
    ciphertext: bytes = openssl(f"enc -aes-256-ctr -K {key[:32].hex()} -iv {nonce.hex()}", plaintext)
    pad: bytes = openssl(f"enc -aes-128-ecb -nopad -K {key[32:48].hex()}", nonce)
    return nonce + ciphertext + openssl(f"mac -binary -macopt hexkey:{(key[48:] + pad).hex()} POLY1305", ciphertext)
