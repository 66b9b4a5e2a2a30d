"""What moto's S3 lacks: headers of a part, an ACL for every object, and small parts, so that tests need not send megabytes."""
import datetime
from typing import Any

from moto.s3 import models
from moto.s3.exceptions import NoSuchUpload
from moto.s3.models import FakeKey, S3Backend


def install() -> None:
    head = S3Backend.head_object

    def with_headers(
        store: S3Backend, bucket: str, key: str, version_id: str | None = None, part_number: str | None = None
    ) -> FakeKey | None:
        whole, found = head(store, bucket, key, version_id), head(store, bucket, key, version_id, part_number)
        if whole is not None and found is not None:
            found._metadata = whole.metadata
        return found

    complete = S3Backend.complete_multipart_upload

    def only_once(store: S3Backend, bucket: str, upload: str, *more: Any) -> Any:
        if upload not in store.get_bucket(bucket).multiparts:
            raise NoSuchUpload(upload_id=upload)
        return complete(store, bucket, upload, *more)

    S3Backend.complete_multipart_upload = only_once
    S3Backend.get_object_acl = lambda store, key: key.acl or models.get_canned_acl("private")
    for owner, name, value in ((S3Backend, "head_object", with_headers), (models, "S3_UPLOAD_PART_MIN_SIZE", 5)):
        setattr(owner, name, value)


def age(store: S3Backend, bucket: str, minutes: str) -> None:
    """All that is in the bucket was done so much earlier."""
    passed = datetime.timedelta(minutes=int(minutes))
    for _, versions in store.buckets[bucket].keys.lists():
        for each in versions:
            each.last_modified -= passed


def uploads(store: S3Backend, bucket: str) -> int:
    return len(store.buckets[bucket].multiparts)

