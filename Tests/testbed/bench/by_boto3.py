"""Restores lost objects as a careful script does: by_boto3.py URL."""

import datetime
import sys
from concurrent.futures import ThreadPoolExecutor
from typing import Any

import boto3  # type: ignore[import-untyped]
from botocore.config import Config  # type: ignore[import-untyped]

THREADS = 16

store = boto3.client("s3", endpoint_url=sys.argv[1], config=Config(max_pool_connections=THREADS))
since = datetime.datetime.now(datetime.UTC) - datetime.timedelta(hours=1)


def restore(key: str, versions: list[dict[str, Any]]) -> None:
    """The versions of one key, the newest first."""
    newest = versions[0]
    right = next((one for one in versions if one["LastModified"] <= since), None)
    if right is None or "ETag" not in right or newest.get("ETag") == right["ETag"]:
        return
    if "ETag" in newest:
        source = {"Bucket": "b", "Key": key, "VersionId": right["VersionId"]}
        store.copy_object(Bucket="b", Key=key, CopySource=source)
    else:
        store.delete_object(Bucket="b", Key=key, VersionId=newest["VersionId"])


with ThreadPoolExecutor(THREADS) as pool:
    found: dict[str, list[dict[str, Any]]] = {}
    for page in store.get_paginator("list_object_versions").paginate(Bucket="b"):
        for one in page.get("Versions", []) + page.get("DeleteMarkers", []):
            found.setdefault(one["Key"], []).append(one)
    for versions in found.values():
        versions.sort(key=lambda one: one["LastModified"], reverse=True)
    list(pool.map(restore, found, found.values()))
