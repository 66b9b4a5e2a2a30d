"""`init` and `ready` tell an append-only server from buckets that do not protect. A stale recovery sheet fails the drill."""

from testbed.services.storage import MINIO, Minio, add_address, serve_append_only
from testbed.suites.standalone.laptop import USER
from testbed.suites.standalone.uploads import RECOVER, TAKE, is_covered, lose, set_up
from testbed.support import programs
from testbed.support.answer import DONE, FAILED, USAGE, expect

SECONDS = 120
WORLD = "testbed.suites.standalone.laptop:Laptop"


def run(laptop):
    add_address()
    append_only(laptop)
    if not MINIO.exists():
        return print("SKIPPED: Object Lock needs MinIO, and there is no micromamba")
    minio = Minio(laptop.directory)
    for bucket, has_lock, mode, advice in ("plain", False, None, "enable Object Lock"), ("lenient", True, "GOVERNANCE", "Bypass"):
        set_up(laptop, minio.create(bucket, has_lock, mode)).must_be(DONE, "could delete", advice)
        expect(not is_covered(laptop), f"the bucket {bucket} does not cover a compromised host")
    for location in "rest:http://shop:sec/ret@192.0.2.5/shop", f"s3:{minio.url}/plain/my%20shop":
        refusal = laptop.type(f"holdfast init --repository {location} --files uploads").must_be(USAGE, "--repository")
        expect("sec/ret" not in refusal.error, "no password is shown")
    location = minio.create("encoded").replace("/shop", "/my%20shop")
    laptop.do(f"sed -i 's,s3:[^\"]*,{location},' shop.commands.yaml; holdfast ready shop.yaml; {TAKE} --init")
    lock = "print(json.dumps(s3.head_object(Bucket=bucket, Key='my shop/config').get('ObjectLockMode')))"
    expect(minio.script("encoded", lock) == "COMPLIANCE", "a location is read as restic reads it")


def append_only(laptop):
    location = serve_append_only(laptop.directory / "rest")
    set_up(laptop, location).must_be(DONE, "cannot destroy", "holdfast prune")
    expect(is_covered(laptop), "an append-only server covers a compromised host")
    laptop.do("sed -i 's/retention: {[^}]*}/retention: {daily: 1}/' shop.commands.yaml; holdfast ready shop.yaml; true")
    laptop.type(TAKE).must_be(DONE, "left for holdfast prune")
    laptop.type(f"holdfast prune {location} --password-file shop.password --dry-run").must_be(DONE, "no backup has expired")
    # The first backup has recorded a longer retention than the next two.
    laptop.do(TAKE)
    prune = f"faketime -f +15d holdfast prune {laptop.directory}/rest/shop --password-file {laptop.home}/shop.password"
    programs.run("chmod", "-R", "a+rX", laptop.directory / "rest")
    laptop.type(prune).must_be(FAILED, "belongs to root")
    laptop.type(prune.replace(f"{laptop.directory}/rest/shop", location)).must_be(FAILED)
    laptop.user = "root"
    expect(laptop.do(f"XDG_CACHE_HOME={laptop.directory}/cache {prune}").count("deleted files-") == 1, "one backup has expired")
    laptop.user = USER
    laptop.type(f"restic -r {location} -p shop.password forget --keep-last 1 --group-by '' --prune")
    lose(laptop)
    laptop.type(f"{RECOVER} --as-of 2026-01-01T00:00:00Z").must_be(USAGE, "only S3")
    laptop.type(RECOVER).must_be(DONE, "is restored")
    expect(laptop.read("uploads/note") == "kept\n", "the files are back")

    laptop.do("sed -i 's/^password: .*/password: outdated/' .holdfast/shop/recovery-sheet.yaml")
    laptop.type("holdfast drill run shop.yaml weekly").must_be(FAILED, "the recovery sheet does not work")
    laptop.do("sed -i 's,/shop/,/earlier/,' .holdfast/shop/recovery-sheet.yaml")
    laptop.type("holdfast agent backup test files --config .holdfast/shop/agents/home/agent.json").must_be(FAILED, "names no repository")
