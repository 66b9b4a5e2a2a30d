"""The pager of the on-call: a web server that receives a plan's webhook."""

import hashlib
import hmac
import json
import socket
import threading
import time
from dataclasses import dataclass
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

from testbed.hosts.host import Diary


@dataclass(frozen=True)
class Message:
    #: By the monotonic clock.
    at: float
    severity: str
    key: str
    application: str | None
    title: str
    details: list[str]

    @property
    def text(self) -> str:
        return "\n".join([self.title, *self.details])


class Pager:
    """It accepts any path, and so also what is sent to a proxy. With a `secret`, it accepts only signed messages."""

    def __init__(self, address: str, port: int, secret: str | None = None, diary: Diary | None = None) -> None:
        self.address, self.port, self.secret, self.diary = address, port, secret, diary
        self.messages: list[Message] = []
        #: Those with a wrong signature.
        self.forged: list[Message] = []
        #: While it is set, every message is answered with 403 and this text.
        self.refusal: str | None = None
        #: So many of the next messages are answered with 503.
        self.errors = 0

    def listen(self) -> None:
        """In the network namespace of the calling thread."""
        pager = self

        class Handler(BaseHTTPRequestHandler):
            def do_POST(self) -> None:
                body = self.rfile.read(int(self.headers["content-length"]))
                status, text = pager.receive(body, self.headers.get("holdfast-signature", ""))
                self.send_response(status)
                self.end_headers()
                self.wfile.write(text.encode())

            def log_message(self, *_: object) -> None:
                pass

        class Server(ThreadingHTTPServer):
            address_family = socket.AF_INET6 if ":" in pager.address else socket.AF_INET

            def server_bind(self) -> None:
                """Without resolving its own name."""
                self.socket.bind(self.server_address)

        threading.Thread(target=Server((self.address, self.port), Handler).serve_forever, daemon=True).start()

    def receive(self, body: bytes, signature: str) -> tuple[int, str]:
        """Returns the status and the text of the response."""
        if self.refusal:
            return 403, self.refusal
        if self.errors:
            self.errors -= 1
            return 503, ""
        sent = json.loads(body)
        message = Message(time.monotonic(), sent["severity"], sent["deduplicationKey"], sent.get("application"), sent["title"],
                          sent["details"])
        if self.secret and not is_signed(body, signature, self.secret):
            self.forged.append(message)
            return 403, "forged"
        if self.diary:
            self.diary.note(f"{message.severity.upper()} {message.key}", message.text)
        self.messages.append(message)
        return 204, ""

    def find(self, text: str) -> Message | None:
        """The first message of any severity that has the text in its title or details."""
        return next((one for one in self.messages if text in " ".join([one.title, *one.details])), None)

    @property
    def pages(self) -> list[Message]:
        return [one for one in self.messages if one.severity == "page"]

    @property
    def unresolved(self) -> list[Message]:
        last = {one.key: one for one in self.messages if one.severity in ("page", "resolved")}
        return [one for one in last.values() if one.severity == "page"]


def is_signed(body: bytes, signature: str, secret: str) -> bool:
    parts = dict(part.split("=", 1) for part in signature.split(",") if "=" in part)
    code = hmac.new(secret.encode(), f"{parts.get('t', '')}.".encode() + body, hashlib.sha256).hexdigest()
    return hmac.compare_digest(code, parts.get("v1", ""))
