"""A mail server for tests: smtp.py PORT [CERTIFICATE KEY USER:PASSWORD].

With a certificate it wants an encrypted login. Prints each e-mail as a line of JSON. An address that begins with `gone` is refused for good,
one that begins with `later` for now, and one with `soon` only the first time. The text to `spam` and `busy` is refused at its end.
"""

import json
import ssl
import sys
import threading
from typing import Any

from aiosmtpd.controller import Controller
from aiosmtpd.smtp import SMTP, AuthResult, Envelope, LoginPassword, Session


class Inbox:
    def __init__(self) -> None:
        self.known: set[str] = set()

    async def handle_RCPT(self, server: SMTP, session: Session, envelope: Envelope, address: str, options: list[str]) -> str:
        if address.startswith("gone"):
            return "550 no such user"
        if address.startswith("later"):
            return "451 try later"
        if address.startswith("soon") and address not in self.known:
            self.known.add(address)
            return "450 4.2.0 greylisted"
        envelope.rcpt_tos.append(address)
        return "250 OK"

    async def handle_DATA(self, server: SMTP, session: Session, envelope: Envelope) -> str:
        if envelope.rcpt_tos[0].startswith("spam"):
            return "554 5.7.1 refused as spam"
        if envelope.rcpt_tos[0].startswith("busy"):
            return "451 4.7.1 come back later"
        content = envelope.content if isinstance(envelope.content, bytes) else b""
        mail = {"hello": session.host_name, "from": envelope.mail_from, "to": envelope.rcpt_tos, "text": content.decode()}
        print(json.dumps(mail), flush=True)
        return "250 OK"


def main() -> None:
    port, *secure = sys.argv[1:]
    settings: dict[str, Any] = {}
    if secure:
        certificate, key, login = secure
        context = ssl.create_default_context(ssl.Purpose.CLIENT_AUTH)
        context.load_cert_chain(certificate, key)

        def check(server: SMTP, session: Session, envelope: Envelope, mechanism: str, data: LoginPassword) -> AuthResult:
            return AuthResult(success=f"{data.login.decode()}:{data.password.decode()}" == login, handled=False)

        settings = {"tls_context": context, "require_starttls": True, "auth_required": True, "authenticator": check}
    Controller(Inbox(), hostname="127.0.0.1", port=int(port), **settings).start()
    print("ready", flush=True)
    threading.Event().wait()


main()
