"""restic repositories that are cheap to open."""

import base64
import hashlib
import json
import os
import subprocess
from pathlib import Path

PASSWORD: str = "example"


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
