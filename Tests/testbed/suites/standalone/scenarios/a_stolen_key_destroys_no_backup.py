"""`init` and `ready` say whether this host can destroy its backups. Where it cannot, they are recovered after an attack, and still expire."""

import json

from testbed.services.storage import KEY, MINIO, Minio, add_address, serve_append_only
from testbed.support.answer import DONE, FAILED, REFUSED, USAGE, expect

SECONDS = 90
EXPORT = "export " + " ".join(f"{name}={value}" for name, value in KEY.items())
TAKE = "holdfast agent backup take files --config .holdfast/shop/agents/home/agent.json"
RECOVER = "holdfast recover sheet --source-stopped"


def run(laptop):
    add_address()
    append_only(laptop)
    if not MINIO.exists():
        return print("SKIPPED: Object Lock needs MinIO, and there is no micromamba")
    minio = Minio(laptop.directory)
    for bucket, has_lock, mode, advice in ("plain", False, None, "enable Object Lock"), ("lenient", True, "GOVERNANCE", "Bypass"):
        set_up(laptop, minio.create(bucket, has_lock, mode)).must_be(DONE, "could delete", advice)
        expect(not is_covered(laptop), f"the bucket {bucket} does not cover a compromised host")
    object_lock(laptop, minio)


def lose(laptop):
    laptop.do("rm -rf shop.* .holdfast .cache uploads")


def set_up(laptop, location):
    lose(laptop)
    laptop.do("mkdir uploads && echo kept >uploads/note")
    answer = laptop.type(f"{EXPORT}; holdfast init --repository {location} --application shop --files uploads --allow-local --backup-only")
    laptop.do("cp .holdfast/shop/recovery-sheet.yaml sheet")
    return answer


def is_covered(laptop):
    view = json.loads(laptop.type("holdfast ready shop.yaml --output json").text)
    rows = (view[0] if isinstance(view, list) else view)["coverage"]
    return next(row["isCovered"] for row in rows if row["failure"] == "compromisedHost")


def append_only(laptop):
    location = serve_append_only(laptop.directory / "rest")
    set_up(laptop, location).must_be(DONE, "cannot destroy", "holdfast prune")
    expect(is_covered(laptop), "an append-only server covers a compromised host")
    laptop.do("sed -i 's/retention: {[^}]*}/retention: {daily: 1}/' shop.commands.yaml; holdfast ready shop.yaml; true")
    laptop.type(TAKE).must_be(DONE, "left for holdfast prune")
    laptop.type(f"holdfast prune {location} --password-file shop.password --dry-run").must_be(DONE, "no backup has expired")
    laptop.type(f"restic -r {location} -p shop.password forget --keep-last 1 --group-by '' --prune")
    lose(laptop)
    laptop.type(f"{RECOVER} --as-of 2026-01-01T00:00:00Z").must_be(USAGE, "only S3")
    laptop.type(RECOVER).must_be(DONE, "is restored")
    expect(laptop.read("uploads/note") == "kept\n", "the files are back")

    laptop.do("sed -i 's/^password: .*/password: outdated/' .holdfast/shop/recovery-sheet.yaml")
    laptop.type("holdfast drill run shop.yaml weekly").must_be(FAILED, "the recovery sheet does not work")
    laptop.do("sed -i 's,/shop/,/earlier/,' .holdfast/shop/recovery-sheet.yaml")
    laptop.type("holdfast agent backup test files --config .holdfast/shop/agents/home/agent.json").must_be(FAILED, "names no repository")


def object_lock(laptop, minio):
    location = minio.create("locked")
    minio.script("locked", "s3.put_object(Bucket=bucket, Key='shop/configuration', Body=b'foreign')")
    set_up(laptop, location).must_be(DONE, "cannot destroy")
    expect(is_covered(laptop), "Object Lock covers a compromised host")
    lock = minio.script("locked", "print(json.dumps(s3.head_object(Bucket=bucket, Key='shop/configuration').get('ObjectLockMode')))")
    expect(lock is None, "other objects in the bucket are not locked")
    laptop.do("sed -i 's/retention: {[^}]*}/retention: {daily: 1}/' shop.commands.yaml; holdfast ready shop.yaml; true")
    laptop.do("echo newer >uploads/note")
    laptop.type(TAKE).must_be(DONE, "deleted files-")
    laptop.do(TAKE.replace("take", "expire") + " && " + TAKE)
    before = minio.attack("locked")
    lose(laptop)
    laptop.type(RECOVER).must_be(FAILED)
    laptop.type(f"{RECOVER} --as-of 2026-01-01T00:00:00Z").must_be(FAILED, "name a later time")
    laptop.type(f"{RECOVER} --as-of {before}").must_be(DONE, "rolled back", "is restored")
    expect(laptop.read("uploads/note") == "newer\n", "the files from before the attack are back")
    expect(is_covered(laptop), "the new host's backups are locked too")
    expect("rolled back" not in laptop.type(f"{RECOVER} --as-of {before}").text, "a repeated command hides no new backup")
    laptop.type(f"{RECOVER} --as-of 2026-01-02T00:00:00Z").must_be(REFUSED, "already uses")
    laptop.do("holdfast drill run shop.yaml weekly")
