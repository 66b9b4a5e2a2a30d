"""In a bucket with Object Lock, backups still expire, and are recovered after an attack with the host's key."""

import time

from testbed.services.storage import MINIO, Minio, add_address
from testbed.suites.standalone.uploads import RECOVER, TAKE, is_covered, lose, set_up
from testbed.support.answer import DONE, FAILED, REFUSED, expect

SECONDS = 90


def run(laptop):
    if not MINIO.exists():
        return print("SKIPPED: Object Lock needs MinIO, and there is no micromamba")
    add_address()
    minio = Minio(laptop.directory)
    location = minio.create("locked")
    minio.script("locked", "s3.put_object(Bucket=bucket, Key='shop/configuration', Body=b'foreign')")
    set_up(laptop, location).must_be(DONE, "cannot destroy")
    expect(is_covered(laptop), "Object Lock covers a compromised host")
    lock = minio.script("locked", "print(json.dumps(s3.head_object(Bucket=bucket, Key='shop/configuration').get('ObjectLockMode')))")
    expect(lock is None, "other objects in the bucket are not locked")
    laptop.do("sed -i 's/retention: {[^}]*}/retention: {daily: 1}/' shop.commands.yaml; holdfast ready shop.yaml; true")
    laptop.do("echo newer >uploads/note")
    laptop.type(TAKE).must_be(DONE, "deleted files-")
    # The locks now have less time left than they must, as they do after a week.
    rule = {"ObjectLockEnabled": "Enabled", "Rule": {"DefaultRetention": {"Mode": "COMPLIANCE", "Days": 30}}}
    minio.script("locked", f"s3.put_object_lock_configuration(Bucket=bucket, ObjectLockConfiguration={rule})")
    laptop.do(TAKE.replace("take", "expire") + " && " + TAKE)
    end = minio.script("locked", "print(s3.head_object(Bucket=bucket, Key='shop/config')['ObjectLockRetainUntilDate'].timestamp())")
    expect(end > time.time() + 30 * 86400, "the lock of an old object is renewed")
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
