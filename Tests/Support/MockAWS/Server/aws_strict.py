"""The first that Holdfast's requests meet: AWS's service models, IAM, and AWS on a bad day. Those who set a test up pass it by.

Orders can have every seventh request throttled (`throttled`), and every fifth answered late (`late`); `lost OPERATION` carries one out and
hangs up. `region NAME` silences a region, and `regional NAME` all of it but Route 53.
The first page of a list is always empty, as AWS's may be.
"""
import base64
import hashlib
import io
import itertools
import json
import re
import time
from collections.abc import Callable, Iterable
from typing import Any
from urllib.parse import parse_qsl

import aws_models
import aws_rights
from aws_front import Environment, Front
from aws_models import Invalid, Request, Sent
from aws_steering import Steering
from moto.core import DEFAULT_ACCOUNT_ID
from moto.s3.models import s3_backends

Start = Callable[..., Any]
#: For each list: the parameter that names a page, and an empty one.
EMPTY_PAGES = {
    "DescribeParameters": ("NextToken", '{"Parameters": [], "NextToken": "NEXT"}'),
    "FilterLogEvents": ("nextToken", '{"events": [], "nextToken": "NEXT"}'),
    "ListVersionsByFunction": ("Marker", '{"Versions": [], "NextMarker": "NEXT"}'),
    "DescribeDBInstances": ("Marker", "<R><DescribeDBInstancesResult><DBInstances/><Marker>NEXT</Marker></DescribeDBInstancesResult></R>"),
    "DescribeDBSnapshots": ("Marker", "<R><DescribeDBSnapshotsResult><DBSnapshots/><Marker>NEXT</Marker></DescribeDBSnapshotsResult></R>"),
}


class Strict:
    def __init__(self, front: Front) -> None:
        self.front, self.steering, self.numbers = front, Steering(front.takes), itertools.count(1)
        #: By the address of those to whom each applies.
        self.policies: dict[str, dict[str, Any]] = {}
        #: What was refused for its form or its rights.
        self.refusals: list[str] = []
        #: The requests that have got an empty page, by the token of the next one.
        self.firsts: dict[str, tuple[Environment, bytes]] = {}

    def __call__(self, environment: Environment, start: Start) -> Iterable[bytes]:
        scope = re.search("Credential=[^/]+/[0-9]+/([^/]+)/([^/]+)/", str(environment.get("HTTP_AUTHORIZATION")))
        if not scope or "Boto3" in str(environment.get("HTTP_USER_AGENT")):
            return self.front(environment, start)
        region, service = scope.groups()
        sent, number = self.sent(environment), next(self.numbers)
        if self.front.takes(f"region {region}") or service != "route53" and self.front.takes(f"regional {region}"):
            return self.front.hang_up(environment, start)
        if self.front.takes("busy") or number % 7 == 0 and self.front.takes("throttled"):
            status, code = {"s3": (503, "SlowDown"), "lambda": (429, "TooManyRequestsException")}.get(service, (400, "Throttling"))
            return refuse(service, status, code, "Rate exceeded", start)
        if number % 5 == 0 and self.front.takes("late"):
            time.sleep(0.5)
        try:
            request = aws_models.read(service, region, sent)
            require_checksum(request, sent.body)
            self.steering.validate(request)
        except Invalid as mistake:
            self.refusals.append(str(mistake))
            return refuse(service, 400, "ValidationError", str(mistake), start)
        policy = self.policies.get(environment["REMOTE_ADDR"])
        if policy and (right := aws_rights.missing(policy, request)):
            self.refusals.append(right)
            return refuse(service, 403, "AccessDenied", f"not authorized to perform {right}", start)
        return self.carry_out(request, environment, sent.body, start)

    def carry_out(self, request: Request, environment: Environment, body: bytes, start: Start) -> Iterable[bytes]:
        own = self.steering.answer(request)
        if request.operation in EMPTY_PAGES and "DBInstanceIdentifier" not in request.parameters:
            name, page = EMPTY_PAGES[request.operation]
            if name not in request.parameters:
                token = f"page-{next(self.numbers)}"
                self.firsts[token], own = (environment, body), page.replace("NEXT", token)
            elif request.parameters[name] in self.firsts:
                # Moto verifies signatures, so it gets the first request as that was.
                environment, body = self.firsts[request.parameters[name]]
        if own:
            start("200 OK", [])
            return [own.encode()]
        environment = environment | {"wsgi.input": io.BytesIO(body), "body": body}
        if self.front.takes(f"lost {request.operation}"):
            list(self.front(environment, lambda status, headers, info=None: None))
            return self.front.hang_up(environment, start)
        return self.front(environment, start)

    @staticmethod
    def sent(environment: Environment) -> Sent:
        path, _, query = environment["RAW_URI"].partition("?")
        headers = {name[5:].lower().replace("_", "-"): value for name, value in environment.items() if name.startswith("HTTP_")}
        body = environment["wsgi.input"].read(int(environment.get("CONTENT_LENGTH") or 0))
        return Sent(environment["REQUEST_METHOD"], path, dict(parse_qsl(query, keep_blank_values=True)), headers, body)


def require_checksum(request: Request, body: bytes) -> None:
    bucket = s3_backends[DEFAULT_ACCOUNT_ID]["aws"].buckets.get(request.parameters.get("Bucket", ""))
    if request.operation == "UploadPart" and bucket and (bucket.object_lock_enabled or "ContentMD5" in request.parameters):
        is_right = request.parameters.get("ContentMD5") == base64.b64encode(hashlib.md5(body).digest()).decode()
        aws_models.require(is_right, "a part needs its Content-MD5")


def refuse(service: str, status: int, code: str, words: str, start: Start) -> Iterable[bytes]:
    start(f"{status} {code}", [("x-amzn-ErrorType", code)])
    if service in ("ssm", "logs", "lambda"):
        return [json.dumps({"__type": code, "message": words}).encode()]
    error = f"<Error><Code>{code}</Code><Message>{words.replace('&', '&amp;').replace('<', '&lt;')}</Message></Error>"
    return [(error if service == "s3" else f"<ErrorResponse>{error}</ErrorResponse>").encode()]
