"""Real storage that can refuse a deletion: MinIO with Object Lock, and rclone's append-only server for restic."""

import json
import socket
import ssl
import subprocess
import time
from datetime import UTC, datetime
from pathlib import Path
from typing import Any

from testbed.paths import BUILD
from testbed.support.claims import wait_for
from testbed.support.programs import Program, run

MINIO: Path = BUILD / "minio/bin/minio"
#: The store's administrator, so only Object Lock stands in the way of an attack.
KEY: dict[str, str] = {"AWS_ACCESS_KEY_ID": "example-key", "AWS_SECRET_ACCESS_KEY": "example-secret"}

#: Holdfast trusts no storage on loopback, so `add_address` makes this one local.
ADDRESS: str = "192.0.2.5"

CLIENT: str = """
import json, sys, boto3, botocore.exceptions
url, trust, bucket = sys.argv[1:4]
s3 = boto3.client("s3", endpoint_url=url, verify=trust or None, region_name="us-east-1")
def versions():
    return [one for page in s3.get_paginator("list_object_versions").paginate(Bucket=bucket) 
            for one in page.get("Versions", []) + page.get("DeleteMarkers", [])]
def attempt(request, **arguments):
    try:
        return request(Bucket=bucket, **arguments)
    except botocore.exceptions.ClientError:
        return None
"""

ATTACK: str = """
attempt(s3.put_bucket_versioning, VersioningConfiguration={"Status": "Suspended"})
found = versions()
for one in found:
    place = {"Key": one["Key"], "VersionId": one["VersionId"], "BypassGovernanceRetention": True}
    attempt(s3.put_object_retention, Retention={}, **place)
    attempt(s3.delete_object, **place)
for number, key in enumerate(sorted({one["Key"] for one in found})):
    attempt(s3.put_object, Key=key, Body=b"encrypted")
    attempt(s3.delete_object, Key=key) if number % 2 else attempt(s3.put_object, Key=key[:-4] + "0000", Body=b"junk")
print(len(found))
"""


def add_address() -> None:
    run("ip", "address", "add", f"{ADDRESS}/32", "dev", "lo")


def wait_for_port(address: str, port: int) -> None:
    def listens() -> bool:
        with socket.socket() as probe:
            return probe.connect_ex((address, port)) == 0

    wait_for(f"a server on port {port}", listens)


class Minio:
    def __init__(self, directory: Path, address: str = ADDRESS, has_tls: bool = False) -> None:
        """With TLS, its name and certificate are added to /etc, which must be a private mount."""
        certificates: Path = directory / "minio-certificates"
        certificates.mkdir()
        self.url: str = f"{'https' if has_tls else 'http'}://{'storage.example' if has_tls else address}:9000"
        self.trust: str = str(certificates / "public.crt") if has_tls else ""
        if has_tls:
            with open("/etc/hosts", "a") as hosts:
                hosts.write(f"{address} storage.example\n")
            run("openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-subj", "/CN=storage.example",
                "-addext", "subjectAltName=DNS:storage.example", "-keyout", certificates / "private.key", "-out", self.trust)
            name: str = run("openssl", "x509", "-noout", "-hash", "-in", self.trust).strip()
            Path(f"/etc/ssl/certs/{name}.0").write_text(Path(self.trust).read_text())
            with open(ssl.get_default_verify_paths().capath + "/ca-certificates.crt", "a") as bundle:
                bundle.write(Path(self.trust).read_text())
        variables: dict[str, str] = {"MINIO_ROOT_USER": KEY["AWS_ACCESS_KEY_ID"], "MINIO_ROOT_PASSWORD": KEY["AWS_SECRET_ACCESS_KEY"],
                                     "MINIO_BROWSER": "off", "MINIO_UPDATE": "off", "MINIO_CI_CD": "1"}
        Program([MINIO, "server", "--address", f"{address}:9000", "--certs-dir", certificates, directory / "minio"],
                directory / "minio.log", "/", environment=variables)
        wait_for_port(address, 9000)

    def script(self, bucket: str, text: str) -> Any:
        """Runs Python with `s3` and `bucket`, and returns the JSON that it prints."""
        output: str = subprocess.check_output([BUILD / "python/bin/python3", "-c", CLIENT + text, self.url, self.trust, bucket],
                                              env=KEY | {"AWS_EC2_METADATA_DISABLED": "true"}, text=True)
        return json.loads(output or "null")

    def create(self, bucket: str, has_lock: bool = True, default_mode: str | None = None) -> str:
        """Returns the location of a repository in the new bucket."""
        text: str = f"s3.create_bucket(Bucket=bucket, ObjectLockEnabledForBucket={has_lock})\n"
        if default_mode:
            rule: dict[str, Any] = {"ObjectLockEnabled": "Enabled", "Rule": {"DefaultRetention": {"Mode": default_mode, "Days": 1}}}
            text += f"s3.put_object_lock_configuration(Bucket=bucket, ObjectLockConfiguration={rule})"
        self.script(bucket, text)
        return f"s3:{self.url}/{bucket}/shop"

    def attack(self, bucket: str) -> str:
        """Deletes and overwrites all that the host's key can, and returns a time just before that."""
        before: datetime = datetime.now(UTC)
        wait_for("the next second", lambda: time.time() > before.timestamp() + 1)
        self.script(bucket, ATTACK)
        return before.strftime("%Y-%m-%dT%H:%M:%S.%f")[:-3] + "Z"


def serve_append_only(directory: Path, port: int = 8000) -> str:
    """Returns the location of the repository in the folder `shop` of that directory."""
    directory.mkdir()
    Program(["rclone", "serve", "restic", "--config=", "--append-only", "--cache-objects=false", f"--addr={ADDRESS}:{port}",
             "--user=shop", "--pass=example", directory], directory.with_suffix(".log"), "/")
    wait_for_port(ADDRESS, port)
    return f"rest:http://shop:example@{ADDRESS}:{port}/shop/"
