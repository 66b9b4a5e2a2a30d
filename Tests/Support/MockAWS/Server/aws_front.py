"""What stands between tests and moto: AWS's refusals where moto agrees to everything, and faults on order."""
import json
import re
import socket
import threading
import time
from collections.abc import Callable, Iterable
from typing import Any, ClassVar
from urllib.parse import parse_qs

import aws_edge
import aws_rds
import aws_rds_backups
import aws_s3
import flask
from delays import Delay
from moto.cloudfront.models import cloudfront_backends
from moto.core import DEFAULT_ACCOUNT_ID
from moto.core.authorization import ActionAuthenticatorMixin
from moto.core.exceptions import ServiceException
from moto.core.responses import ActionResult
from moto.core.utils import utcnow
from moto.route53 import models
from moto.route53.models import FakeZone, RecordSet, Route53Backend, route53_backends
from moto.route53.responses import Route53
from moto.sts.responses import TokenResponse
from werkzeug.exceptions import Forbidden

Environment = dict[str, Any]
Application = Callable[[Environment, Callable[..., Any]], Iterable[bytes]]
IDENTITY = "web-identity-1"
EXTERNAL = "external-1"
AUTHORIZATION = "container-1"


class Front:
    """The way to moto. Orders name what goes wrong there, for how many requests."""

    def __init__(self, application: Application) -> None:
        self.application = application
        self.faults: dict[str, int] = {}
        self.edge = aws_edge.Edge(self.takes)

    def takes(self, fault: str) -> bool:
        count = self.faults.get(fault, 0)
        self.faults[fault] = max(count - 1, 0)
        return count > 0

    def __call__(self, environment: Environment, start: Callable[..., Any]) -> Iterable[bytes]:
        path, method = str(environment["PATH_INFO"]), str(environment["REQUEST_METHOD"])
        if path == "/container":
            return self.lend(environment, start)
        if delivered := self.deliver(str(environment.get("HTTP_HOST")).split(":")[0], path):
            start(delivered[0], [])
            return [delivered[1]]
        if "/change/" in path and self.takes("NoSuchChange"):
            return self.refuse("NoSuchChange", start)
        if path.endswith("/associate-alias"):
            return self.associate(path.split("/")[3], str(environment["QUERY_STRING"]), start)
        if "/hostedzone" in path or "/change/" in path:
            for code in ("Throttling", "PriorRequestNotComplete", "ServiceUnavailable"):
                if method == "POST" and self.takes(code):
                    return self.refuse(code, start)
            if method == "POST" and self.takes("stranded"):
                start("200 OK", [])
                return [b"<Response><ChangeInfo><Id>/change/C1</Id><Status>PENDING</Status></ChangeInfo></Response>"]
            if method == "POST" and self.takes("lost"):
                list(self.application(environment, lambda status, headers, info=None: None))
                return self.hang_up(environment, start)
        bucket = path.split("/")[1]
        if method != "GET" and self.takes(f"SlowDown {bucket}"):
            start("503 Slow Down", [("Content-Type", "text/xml")])
            return [b"<Error><Code>SlowDown</Code><Message>Please reduce your request rate.</Message></Error>"]
        if method == "PUT" and self.takes(f"cut {bucket}"):
            start("200 OK", [])
            return [b'<?xml version="1.0" encoding="UTF-8"?>\n  ']
        if "partNumber" in environment["QUERY_STRING"] and method == "PUT" and self.takes(f"InvalidObjectState {bucket}"):
            start("403 Forbidden", [("Content-Type", "text/xml")])
            return [b"<Error><Code>InvalidObjectState</Code><Message>The object is archived.</Message></Error>"]
        return self.application(environment, start)

    def deliver(self, host: str, path: str) -> aws_edge.Answer | None:
        """What customers get, and the application's own servers; None for all requests to AWS itself."""
        if path.startswith("/origin/"):
            bucket, key = path.removeprefix("/origin/").split("/", 1)
            return aws_edge.read(bucket, key)
        return self.edge.answer(host, path)

    @staticmethod
    def hang_up(environment: Environment, start: Callable[..., Any]) -> Iterable[bytes]:
        environment["werkzeug.socket"].shutdown(socket.SHUT_RDWR)
        start("200 OK", [])
        return []

    @staticmethod
    def associate(target: str, query: str, start: Callable[..., Any]) -> Iterable[bytes]:
        """Moves a name between distributions, which moto cannot."""
        alias = parse_qs(query)["Alias"][0]
        distributions = cloudfront_backends[DEFAULT_ACCOUNT_ID]["aws"].distributions
        settings = {name: each.distribution_config.__dict__ for name, each in distributions.items()}
        if target not in distributions:
            start("404 Not Found", [("Content-Type", "text/xml")])
            return [b"<ErrorResponse><Error><Code>NoSuchDistribution</Code></Error></ErrorResponse>"]
        consents = [value for zone in route53_backends[DEFAULT_ACCOUNT_ID]["aws"].zones.values() for each in zone.rrsets
                    if each.type == "TXT" and each.name in (f"_{alias}.", f"_.{alias}.") for value in each.records]
        if f'"{distributions[target].domain_name}"' not in consents:
            start("400 Bad Request", [("Content-Type", "text/xml")])
            words = "<Code>IllegalUpdate</Code><Message>Invalid or missing alias DNS TXT records.</Message>"
            return [f"<ErrorResponse><Error>{words}</Error></ErrorResponse>".encode()]
        for name, own in settings.items():
            aliases = [each for each in own["Aliases"].get("Items") or [] if each != alias] + ([alias] if name == target else [])
            own["Aliases"] = {"Quantity": len(aliases), "Items": aliases}
        vars(distributions[target])["delay"] = Delay("cloudfront distribution InProgress")
        start("200 OK", [])
        return [b""]

    @staticmethod
    def refuse(code: str, start: Callable[..., Any]) -> Iterable[bytes]:
        start("503 Service Unavailable" if code == "ServiceUnavailable" else "400 Bad Request", [("Content-Type", "text/xml")])
        error = f"<Error><Type>Sender</Type><Code>{code}</Code><Message>Rate exceeded</Message></Error>"
        return [f'<?xml version="1.0"?>\n<ErrorResponse xmlns="x">{error}<RequestId>1</RequestId></ErrorResponse>'.encode()]

    @staticmethod
    def lend(environment: Environment, start: Callable[..., Any]) -> Iterable[bytes]:
        """The instance's keys, as a container's host lends them."""
        if environment.get("HTTP_AUTHORIZATION") != AUTHORIZATION:
            start("403 Forbidden", [])
            return [b""]
        start("200 OK", [("Content-Type", "application/json")])
        end = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(time.time() + 3600))
        keys = {"AccessKeyId": "test-key", "SecretAccessKey": "test-secret-key", "Token": "test-session-token"}
        return [json.dumps(keys | {"Expiration": end}).encode()]


class Refusal(ServiceException):
    def __init__(self, messages: list[str]) -> None:
        super().__init__("InvalidChangeBatch", f"[{', '.join(messages)}]")


class Batch:
    """One change batch: all of it on a copy of the zone, or nothing."""

    def __init__(self, zone: FakeZone) -> None:
        self.zone = zone
        self.sets = list(zone.rrsets)
        self.messages: list[str] = []

    def apply(self, changes: list[dict[str, Any]]) -> None:
        deleted = []
        for change in changes:
            wanted = self.normal(change["ResourceRecordSet"])
            same = [each for each in self.sets if self.key(each) == self.key(wanted)]
            what = f"resource record set [name='{wanted.name}', type='{wanted.type}']"
            if (wanted.alias_target is None) == (wanted.ttl is None):
                self.messages.append("Expected exactly one of [AliasTarget, all of [TTL, and ResourceRecords]]")
            elif not wanted.name.endswith(f".{self.zone.name}") and wanted.name != self.zone.name:
                self.messages.append(f"RRSet with DNS name {wanted.name} is not permitted in zone {self.zone.name}")
            elif change["Action"] == "DELETE" and (not same or self.key(wanted) in deleted):
                self.messages.append(f"Tried to delete {what} but it was not found")
            elif change["Action"] == "DELETE":
                if self.content(same[0]) != self.content(wanted):
                    self.messages.append(f"Tried to delete {what} but the values provided do not match the current values")
                deleted.append(self.key(wanted))
                self.sets.remove(same[0])
            elif change["Action"] == "CREATE" and same:
                self.messages.append(f"Tried to create {what} but it already exists")
            elif self.conflicts(wanted):
                self.messages.append(f"RRSet of type {wanted.type} with DNS name {wanted.name} conflicts with another RRSet")
            else:
                self.sets = [each for each in self.sets if self.key(each) != self.key(wanted)] + [wanted]
        if self.messages:
            raise Refusal(self.messages)
        self.zone.rrsets = self.sets

    def conflicts(self, wanted: RecordSet) -> bool:
        others = [each for each in self.sets if each.name == wanted.name]
        return any(
            "CNAME" in (each.type, wanted.type) and each.type != wanted.type
            or each.type == wanted.type and (each.set_identifier is None) != (wanted.set_identifier is None)
            for each in others
        )

    @staticmethod
    def normal(record_set: dict[str, Any]) -> RecordSet:
        name = str(record_set["Name"]).lower()
        values = [each["Value"] if isinstance(each, dict) else each for each in record_set.get("ResourceRecords") or []]
        own = {"Name": name if name.endswith(".") else name + ".", "ResourceRecords": values, "TTL": record_set.get("TTL")}
        return RecordSet(record_set | own)  # type: ignore[abstract]

    @staticmethod
    def key(each: RecordSet) -> tuple[str, str | None, str | None]:
        return each.name, each.type, each.set_identifier

    @staticmethod
    def content(each: RecordSet) -> tuple[Any, ...]:
        rule = each.weight, each.failover, each.region, each.geo_location, each.multi_value_answer, each.health_check_id
        return int(each.ttl or 0), sorted(each.records), each.alias_target, rule


class Zones:
    """What goes on in Route 53 beside the requests of a test."""

    lock = threading.RLock()
    #: What another writer does just before the next batch.
    race: ClassVar[list[dict[str, Any]]] = []
    #: How many times a change is still on its way.
    pending = 0


def change(backend: Route53Backend, zone: str, changes: list[dict[str, Any]]) -> None:
    """Moto refuses no late DELETE, and undoes nothing."""
    with Zones.lock:
        race = Zones.race[:]
        Zones.race.clear()
        for batch in filter(None, (race, changes)):
            Batch(backend.get_hosted_zone(zone)).apply(batch)


def get_change(response: Route53) -> ActionResult:
    """With moto every change is in sync at once."""
    with Zones.lock:
        status = "PENDING" if Zones.pending > 0 else "INSYNC"
        Zones.pending = max(Zones.pending - 1, 0)
    return ActionResult({"ChangeInfo": {"Id": response._get_param("Id"), "Status": status, "SubmittedAt": utcnow()}})


def in_order(name: str) -> str:
    """Names as Route 53 sorts them, with the final dot."""
    return ".".join(reversed(name.rstrip(".").split("."))) + "."


def install() -> None:
    """Puts the rules into moto, behind its check of signatures and rights."""
    check = ActionAuthenticatorMixin._authenticate_and_authorize_normal_action

    def checked(response: Any, resource: str = "*") -> None:
        action = response._get_action() if isinstance(response, TokenResponse) else ""
        if action == "AssumeRole" and response._get_param("ExternalId") != EXTERNAL:
            raise Forbidden("<ErrorResponse><Error><Code>AccessDenied</Code></Error></ErrorResponse>")
        if action == "AssumeRoleWithWebIdentity":
            # The token is proof enough, and comes without a signature.
            if response._get_param("WebIdentityToken") != IDENTITY:
                raise Forbidden("<ErrorResponse><Error><Code>InvalidIdentityToken</Code></Error></ErrorResponse>")
            return
        data = response.data
        # Moto signs a form as it would write it itself.
        response.raw_body = response.raw_body or flask.request.environ.get("body")
        # Moto signs the query once more as a body.
        response.data = {} if response.method == "GET" else data
        try:
            check(response, resource)
        finally:
            response.data = data

    for owner, name, value in (
        (ActionAuthenticatorMixin, "_authenticate_and_authorize_normal_action", checked),
        (Route53Backend, "change_resource_record_sets", change),
        (Route53, "get_change", get_change),
        (models, "reverse_domain_name", in_order),
    ):
        setattr(owner, name, value)
    aws_edge.install()
    aws_rds.install()
    aws_rds_backups.install()
    aws_s3.install()


def record_set(text: str) -> dict[str, Any]:
    """NAME TYPE TTL VALUE|VALUE, or in place of the rest of it a JSON object with other settings."""
    name, kind, rest = text.split(" ", 2)
    if rest.startswith("{"):
        return {"Name": name, "Type": kind} | json.loads(rest)
    ttl, values = rest.split(" ", 1)
    return {"Name": name, "Type": kind, "TTL": int(ttl), "ResourceRecords": values.split("|")}


def shown(sets: list[RecordSet]) -> list[str]:
    return sorted(f"{each.name} {each.type} {answer(each)}" for each in sets if not re.fullmatch("NS|SOA", str(each.type)))


def answer(each: RecordSet) -> str:
    if alias := each.alias_target:
        return f"alias {alias['DNSName']} {alias['HostedZoneId']}"
    return f"{each.ttl} {'|'.join(sorted(map(str, each.records)))}"
