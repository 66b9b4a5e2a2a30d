"""`holdfast api`, and a program that uses it."""

import http.client
import json
import os
from collections.abc import Iterator
from dataclasses import dataclass
from typing import Any

from testbed.support.answer import DONE, expect
from testbed.support.programs import DEADLINE, Failure, Program


@dataclass
class Reply:
    status: int
    headers: http.client.HTTPMessage
    text: str

    @property
    def view(self) -> Any:
        return json.loads(self.text)

    def must_be(self, status: int, words: str = "") -> "Reply":
        expect(self.status == status and words in self.text, f"{status} with '{words}', not {self.status}: {self.text}")
        return self


class API:
    def __init__(self, testbed: Any, *options: str, of: Any = None) -> None:
        """With `of`, it connects only to that controller."""
        log = testbed.directory / f"api-{os.urandom(2).hex()}.log"
        command = testbed.cluster.tool.command("api", "--listen", "127.0.0.1:0", *options, of=of)
        self.program = Program(command, log, testbed.directory, is_read=True)
        assert self.program.process.stdout is not None
        self.address = self.program.process.stdout.readline().strip()
        if not self.address:
            raise Failure(f"holdfast api has ended: {self.program.last_words()}")
        self.port = int(self.address.split(":")[2].split("/")[0])


def add_token(testbed: Any, name: str, role: str) -> str:
    return str(testbed.operate("token", "add", name, "--may", role, "--for", "1d").must_be(DONE).text.strip())


@dataclass
class Caller:
    port: int
    token: str

    def open(self, path: str, body: Any = None, **headers: str) -> http.client.HTTPResponse:
        connection = http.client.HTTPConnection("127.0.0.1", self.port, timeout=DEADLINE)
        sent = {name.replace("_", "-"): value for name, value in headers.items()}
        connection.request("GET" if body is None else "POST", f"/v1{path}", None if body is None else json.dumps(body),
                           {"authorization": f"Bearer {self.token}", "content-type": "application/json"} | sent)
        return connection.getresponse()

    def ask(self, path: str, body: Any = None, **headers: str) -> Reply:
        """A POST if there is a body."""
        with self.open(path, body, **headers) as answer:
            return Reply(answer.status, answer.headers, answer.read().decode())

    def events(self, query: str = "", **headers: str) -> Iterator[dict[str, str]]:
        """The fields of each event, until the stream ends."""
        with self.open(f"/events{query}", **headers) as stream:
            expect(stream.status == 200, f"a stream, not {stream.status}")
            fields: dict[str, str] = {}
            for line in stream:
                name, _, value = line.decode().rstrip("\n").partition(": ")
                if name:
                    fields[name] = value
                else:
                    yield fields
                    fields = {}
