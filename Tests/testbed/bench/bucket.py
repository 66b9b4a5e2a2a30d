"""An in-memory S3 stub, sufficient for restores and manifests: bucket.py PORT KEYS LOST MILLISECONDS.

The bucket has KEYS keys. LOST of them, evenly spread, were alternately deleted or overwritten ten minutes ago. Each response is
delayed by MILLISECONDS. GET /left returns how many are still lost. Signatures are not checked, so that the stub is no bottleneck.
"""
import asyncio
import re
import sys
import time
from collections.abc import Iterator
from urllib.parse import parse_qs

PAGE = 1000
KEY = re.compile(rb"img/([0-9]{8})\.jpg")
LENGTH = re.compile(rb"\r\ncontent-length: ([0-9]+)", re.IGNORECASE)
RANGE = re.compile(rb"\r\nrange: bytes=([0-9]+)-([0-9]+)", re.IGNORECASE)
PRIVATE_ACL = (b"<AccessControlPolicy><Owner><ID>0</ID></Owner><AccessControlList><Grant><Grantee><ID>0</ID></Grantee>"
               b"<Permission>FULL_CONTROL</Permission></Grant></AccessControlList></AccessControlPolicy>")


def moment(seconds_ago: int) -> str:
    return time.strftime("%Y-%m-%dT%H:%M:%S.000Z", time.gmtime(time.time() - seconds_ago))


class Bucket:
    def __init__(self, keys: int, lost: int) -> None:
        self.keys, self.step = keys, keys // lost
        self.lost = set(range(0, self.step * lost, self.step))
        self.copied: set[int] = set()
        self.parts: list[bytes] = []
        self.manifest = b""
        self.then, self.since, self.now = moment(86_400), moment(600), moment(0)

    def versions(self, index: int) -> Iterator[tuple[str, str]]:
        """The ID and XML of each version of a key, newest first."""
        is_newest = True
        if index in self.copied:
            yield self.version(index, "c", self.now, "a", True)
            is_newest = False
        if index % self.step == 0 and index // self.step % 2:
            yield self.version(index, "b", self.since, "b", is_newest)
            is_newest = False
        elif index in self.lost:
            yield self.version(index, "d", self.since, None, True)
            is_newest = False
        yield self.version(index, "a", self.then, "a", is_newest)

    @staticmethod
    def version(index: int, name: str, modified: str, content: str | None, is_newest: bool) -> tuple[str, str]:
        version = f"{name}{index:031x}"
        kind = "DeleteMarker" if content is None else "Version"
        about = "" if content is None else (
            f"<ETag>&quot;{content}{index:031x}&quot;</ETag><Size>48213</Size><StorageClass>STANDARD</StorageClass>")
        return version, (
            f"<{kind}><Key>img/{index:08}.jpg</Key><VersionId>{version}</VersionId><IsLatest>{str(is_newest).lower()}</IsLatest>"
            f"<LastModified>{modified}</LastModified>{about}<Owner><ID>{'0' * 64}</ID></Owner></{kind}>")

    def page(self, query: dict[str, list[str]]) -> bytes:
        found = KEY.match(query.get("key-marker", [""])[0].encode())
        index, after = (int(found[1]), query.get("version-id-marker", [""])[0]) if found else (0, "")
        entries: list[str] = []
        while index < self.keys:
            for version, text in self.versions(index):
                if after:
                    after = "" if version == after else after
                    continue
                entries.append(text)
                if len(entries) == PAGE:
                    more = (f"<IsTruncated>true</IsTruncated><NextKeyMarker>img/{index:08}.jpg</NextKeyMarker>"
                            f"<NextVersionIdMarker>{version}</NextVersionIdMarker>")
                    return self.list(more, entries)
            index += 1
        return self.list("<IsTruncated>false</IsTruncated>", entries)

    @staticmethod
    def list(more: str, entries: list[str]) -> bytes:
        return (f'<?xml version="1.0" encoding="UTF-8"?>\n<ListVersionsResult><Name>b</Name><EncodingType>url</EncodingType>{more}'
                f"{''.join(entries)}</ListVersionsResult>").encode()

    def write(self, query: bytes, body: bytes) -> bytes:
        """The manifest, whose parts come one after the other."""
        if b"uploads" in query:
            self.parts = []
        elif b"partNumber" in query:
            self.parts.append(body)
        else:
            self.manifest = b"".join(self.parts)
        return b"<Result><UploadId>1</UploadId></Result>"

    def answer(self, head: bytes, body: bytes) -> tuple[int, bytes]:
        method, target, _ = head.split(b" ", 2)
        path, _, query = target.partition(b"?")
        found = KEY.search(path)
        if method == b"HEAD":
            return 200, b""
        if found and method == b"GET":
            return (200, PRIVATE_ACL) if b"acl" in query else (501, b"")
        if found:
            index = int(found[1])
            self.lost.discard(index)
            if method == b"DELETE":
                return 204, b""
            self.copied.add(index)
            return 200, f"<CopyObjectResult><LastModified>{self.now}</LastModified><ETag>a</ETag></CopyObjectResult>".encode()
        if method != b"GET":
            return 200, self.write(query, body)
        if part := RANGE.search(head):
            return 206, self.manifest[int(part[1]):int(part[2]) + 1]
        if path == b"/left":
            return 200, str(len(self.lost)).encode()
        if b"versioning" in query:
            return 200, b"<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>"
        return 200, self.page(parse_qs(query.decode()))


class Connection(asyncio.Protocol):
    def __init__(self, bucket: Bucket, pause: float) -> None:
        self.bucket, self.pause = bucket, pause
        self.rest = bytearray()

    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        assert isinstance(transport, asyncio.Transport)
        self.transport = transport

    def data_received(self, data: bytes) -> None:
        self.rest += data
        while (end := self.rest.find(b"\r\n\r\n") + 4) >= 4:
            head = bytes(self.rest[:end])
            found = LENGTH.search(head)
            rest = end + (int(found[1]) if found else 0)
            if len(self.rest) < rest:
                return
            status, body = self.bucket.answer(head, bytes(self.rest[end:rest]))
            del self.rest[:rest]
            about = b"ETag: a\r\n"
            if status != 204:
                about += b"Content-Length: %d\r\n" % len(body)
            if status == 206:
                about += b"Content-Range: bytes 0-0/%d\r\n" % len(self.bucket.manifest)
            answer = b"HTTP/1.1 %d OK\r\n%s\r\n%s" % (status, about, body)
            asyncio.get_running_loop().call_later(self.pause, self.transport.write, answer)


async def main() -> None:
    port, keys, lost, pause = map(int, sys.argv[1:])
    bucket = Bucket(keys, lost)
    server = await asyncio.get_running_loop().create_server(lambda: Connection(bucket, pause / 1000), "127.0.0.1", port)
    print("ready", flush=True)
    await server.serve_forever()


asyncio.run(main())
