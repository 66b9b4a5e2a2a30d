"""Speaks as services of AWS do, for tests: aws.py PORT [ADDRESS].

Prints the keys of a user who may do what agents do, and then carries out the lines of its input until that ends. PUT PLACE MINUTES-AGO
PATH uploads a file, or the files below a directory, as if that had been so long ago; DELETE PLACE removes all that begins with it;
ARCHIVE PLACE takes an object to Glacier;
PARAMETER NAME VALUE TYPE sets one in the Parameter Store; COUNT BUCKET tells how many requests have been made of that bucket so far.
ZONE NAME KIND SET... makes a hosted zone, public or private, and tells its id; RECORDS ZONE tells its sets as JSON; RACE ACTION SET... is
what another writer does just before the next change; FAULT WHAT COUNT lets so many requests fail (aws_front.py, aws_edge.py).
ALARM NAME STATE makes an alarm of CloudWatch with that state. KEEP BUCKET makes one that keeps versions, and TEXT PLACE tells an object's.
AGE BUCKET MINUTES lets all that is in it be so much older, and UPLOADS BUCKET counts those that are not completed.
POLICY ADDRESS JSON gives those who ask from there the rights of this policy only; REFUSALS tells what was refused for its form or
its rights (aws_strict.py). ANSWERS ZONE tells the sets that its name servers answer with.
CALL SERVICE OPERATION JSON does as boto3 does, as a user who may do everything, and tells the answer as JSON. SERVICE@REGION is the one of
another region. STATE INSTANCE REGION WORD lets a database on RDS be in that state; SOURCES tells whose replica each is.
VERSION FUNCTION NUMBER WORD does the same for Lambda. RESTORED INSTANCE REGION tells from which backup it was restored, and
SERVER REGION ADDRESS gives all instances there that address.
HOLD on|off releases the intermediate states that are held, and sets whether new ones are; HELD lists them (delays.py), and
RELEASE COUNT releases only the oldest.
The words of a line are separated by tabs. PLACE is BUCKET/KEY. Each answer is one line, 0 where there is nothing to tell, or `failed:`
and why. A list comes in pages of 20 keys.
"""
import collections
import datetime
import functools
import gc
import http.client
import json
import logging
import os
import pathlib
import re
import sys
import threading

import boto3
import flask
from moto import backends, settings
from moto.awslambda.models import lambda_backends
from moto.cloudwatch.models import cloudwatch_backends
from moto.core import DEFAULT_ACCOUNT_ID, responses
from moto.iam.access_control import S3IAMRequest
from moto.iam.models import iam_backends
from moto.moto_server.werkzeug_app import DomainDispatcherApplication, create_backend_app
from moto.route53.models import route53_backends
from moto.s3.models import s3_backends
from moto.ssm.models import ssm_backends
from moto.sts.models import sts_backends
from werkzeug.serving import make_server

import aws_aurora
import aws_front
import aws_propagation
import aws_rds
import aws_rds_backups
import aws_s3
import aws_strict
from delays import Delay

os.environ["MOTO_S3_DEFAULT_MAX_KEYS"] = "20"
REGION = "us-east-1"
ADDRESS = sys.argv[2] if len(sys.argv) > 2 else "127.0.0.1"
# As the guide says (integrations/aws.md).
RIGHTS = ["s3:ListBucket", "s3:GetObject", "ssm:GetParameter", "ssm:PutParameter", "ssm:DescribeParameters",
          "sts:AssumeRole"]
# So moto calls those of `cloudwatch`.
RIGHTS += ["monitoring:DescribeAlarms", "monitoring:GetMetricStatistics", "logs:FilterLogEvents"]
RIGHTS += ["s3:GetBucketVersioning", "s3:ListBucketVersions", "s3:GetObjectVersion", "s3:PutObject", "s3:DeleteObjectVersion",
           "s3:GetObjectTagging", "s3:AbortMultipartUpload", "s3:GetObjectAcl"]
RIGHTS += ["monitoring:PutMetricData", "monitoring:PutMetricAlarm"]
RIGHTS += ["s3:GetReplicationConfiguration", "cloudformation:DescribeStacks", "cloudformation:GetTemplate"]
RIGHTS += aws_rds.RIGHTS
RIGHTS += aws_aurora.RIGHTS
RIGHTS += ["cloudfront:GetDistribution", "cloudfront:CreateInvalidation", "cloudfront:GetInvalidation",
           "cloudfront:AssociateAlias"]
RIGHTS += [f"lambda:{name}" for name in (
    "GetFunctionConfiguration", "UpdateFunctionConfiguration", "GetAlias", "UpdateAlias", "ListVersionsByFunction")]
ZONE_RIGHTS = [f"route53:{name}" for name in (
    "ListHostedZonesByName", "GetHostedZone", "ListResourceRecordSets", "ChangeResourceRecordSets", "GetChange")]
POLICY = json.dumps({"Version": "2012-10-17", "Statement": [
    {"Effect": "Allow", "Action": RIGHTS + ZONE_RIGHTS, "Resource": "*"}]})

TRUST = json.dumps({"Version": "2012-10-17", "Statement": [
    {"Effect": "Allow", "Principal": {"AWS": "*"}, "Action": "sts:AssumeRole"}]})


class Requests:
    counts = collections.Counter()

    @classmethod
    def watch(cls):
        check = S3IAMRequest.check_signature

        def counted(request):
            cls.counts[re.split("[/?]", flask.request.environ["RAW_URI"])[1]] += 1
            # As it was sent. Moto 5.2 verifies a decoded query, so that boto3 itself is refused where there is a / in it.
            request._path = flask.request.environ["RAW_URI"]
            check(request)

        S3IAMRequest.check_signature = counted


def put(store, place, minutes, path):
    bucket, key = place.split("/", 1)
    if bucket not in store.buckets:
        store.create_bucket(bucket, REGION)
    path = pathlib.Path(path)
    files = {key: path} if path.is_file() else {
        f"{key}/{file.relative_to(path)}": file for file in sorted(path.rglob("*")) if file.is_file()}
    time = datetime.datetime.now(datetime.timezone.utc) - datetime.timedelta(minutes=int(minutes))
    for name, file in files.items():
        store.put_object(bucket, name, file.read_bytes()).last_modified = time.replace(tzinfo=None)


def delete(store, place):
    bucket, prefix = place.split("/", 1)
    for name in [name for name in store.buckets[bucket].keys if name.startswith(prefix)]:
        store.delete_object(bucket, name)


def archive(store, place):
    store.get_object(*place.split("/", 1)).set_storage_class("GLACIER")


def count(store, bucket):
    return Requests.counts[bucket]


def set_parameter(store, name, value, kind):
    ssm_backends[DEFAULT_ACCOUNT_ID][REGION].put_parameter(name, None, value, kind, None, None, True, [], "text", None, None)


def make_zone(zones, name, kind, *sets):
    zone = zones.create_hosted_zone(name + ".", private_zone=kind == "private", caller_reference=f"{kind}-{len(zones.zones)}")
    aws_front.Batch(zone).apply([{"Action": "CREATE", "ResourceRecordSet": aws_front.record_set(each)} for each in sets])
    return zone.resource_id


def tell_records(zones, zone):
    return json.dumps(aws_front.shown(zones.get_hosted_zone(zone).rrsets))


def race(action, *sets):
    aws_front.Zones.race += [{"Action": action, "ResourceRecordSet": aws_front.record_set(each)} for each in sets]


def set_alarm(name, state):
    alarms = cloudwatch_backends[DEFAULT_ACCOUNT_ID][REGION]
    alarms.put_metric_alarm(name, "AWS/Lambda", "Errors", "GreaterThanThreshold", 1, 60, 5.0, "Sum", "", [], [])
    alarms.set_alarm_state(name, "7 errors in a minute", "{}", state)


def keep(store, bucket):
    store.create_bucket(bucket, REGION)
    store.put_bucket_versioning(bucket, "Enabled")


def text(store, place):
    found = store.get_object(*place.split("/", 1))
    return found.value.decode().rstrip("\n") if found else "nothing"


@functools.cache
def client(key, service):
    service, _, region = service.partition("@")
    return boto3.client(
        service, region_name=region or REGION, endpoint_url=f"http://{ADDRESS}:{sys.argv[1]}",
        aws_access_key_id=key.access_key_id, aws_secret_access_key=key.secret_access_key)


def call(key, service, operation, parameters):
    answer = getattr(client(key, service), operation)(**json.loads(parameters))
    return json.dumps(answer, default=str)


def put_version_in_state(name, version, state):
    lambda_backends[DEFAULT_ACCOUNT_ID][REGION].get_function(name, version).state = state


def fail(front, what, count):
    if what == "PENDING":
        aws_front.Zones.pending = int(count)
    front.faults[what] = int(count)


def give_role(people):
    """The instance's: moto's metadata service lends these keys, which it does not know itself."""
    people.create_role("instance", "{}", "/", None, "", [], None)
    people.put_role_policy("instance", "agent", POLICY)
    people.create_role("lent", TRUST, "/", None, "", [], None)
    people.put_role_policy("lent", "agent", POLICY)
    arn = f"arn:aws:iam::{DEFAULT_ACCOUNT_ID}:role/instance"
    role = sts_backends[DEFAULT_ACCOUNT_ID]["aws"].assume_role(REGION, "instance", arn, None, 3600, None)
    role.access_key_id, role.secret_access_key, role.session_token = "test-key", "test-secret-key", "test-session-token"


def avoid_stalls():
    """One interpreter answers all requests, so on a busy machine whatever blocks it makes health checks time out."""
    # For each request moto lists its own directory under a global lock, and inspects the class of the handler.
    modules = frozenset(backends.list_of_moto_modules())
    backends.list_of_moto_modules = lambda: modules
    responses.method_names_from_class = functools.cache(responses.method_names_from_class)
    # A full collection walks all service models.
    gc.freeze()
    gc.set_threshold(20_000, 10, 100)


def main():
    avoid_stalls()
    people, store = iam_backends[DEFAULT_ACCOUNT_ID]["aws"], s3_backends[DEFAULT_ACCOUNT_ID]["aws"]
    zones = route53_backends[DEFAULT_ACCOUNT_ID]["aws"]
    people.create_user(REGION, "agent")
    people.put_user_policy("agent", "agent", POLICY)
    key = people.create_access_key("agent")
    people.create_user(REGION, "admin")
    people.put_user_policy("admin", "admin", POLICY.replace(json.dumps(RIGHTS + ZONE_RIGHTS), '"*"'))
    master = people.create_access_key("admin")
    give_role(people)
    # From the first request on signatures and rights are verified.
    logging.getLogger("werkzeug").setLevel(logging.ERROR)
    settings.INITIAL_NO_AUTH_ACTION_COUNT = 0
    Requests.watch()
    aws_front.install()
    aws_aurora.install()
    aws_propagation.install()
    front = aws_front.Front(DomainDispatcherApplication(create_backend_app))
    strict = aws_strict.Strict(front)
    server = make_server(ADDRESS, int(sys.argv[1]), strict, threaded=True)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    # The first answer takes long, and a client that asks for an instance's role waits for a second only.
    connection = http.client.HTTPConnection(ADDRESS, int(sys.argv[1]))
    connection.request("PUT", "/latest/api/token", headers={"x-aws-ec2-metadata-token-ttl-seconds": "60"})
    connection.getresponse().read()
    print(key.access_key_id, key.secret_access_key, flush=True)
    for line in sys.stdin:
        order, *words = line.rstrip("\n").split("\t")
        carry_out = {
            "PUT": lambda: put(store, *words),
            "DELETE": lambda: delete(store, *words),
            "ARCHIVE": lambda: archive(store, *words),
            "PARAMETER": lambda: set_parameter(store, *words),
            "COUNT": lambda: count(store, *words),
            "ZONE": lambda: make_zone(zones, *words),
            "RECORDS": lambda: tell_records(zones, *words),
            "ALARM": lambda: set_alarm(*words),
            "AURORA": lambda: aws_aurora.control(*words),
            "KEEP": lambda: keep(store, *words),
            "TEXT": lambda: text(store, *words),
            "AGE": lambda: aws_s3.age(store, *words),
            "UPLOADS": lambda: aws_s3.uploads(store, *words),
            "CALL": lambda: call(master, *words),
            "SOURCES": lambda: json.dumps(aws_rds.sources()),
            "RESTORED": lambda: aws_rds_backups.restored_from(*words),
            "SERVER": lambda: aws_rds.SERVERS.update([words]),
            "VERSION": lambda: put_version_in_state(*words),
            "STATE": lambda: aws_rds.put_in_state(*words),
            "POLICY": lambda: strict.policies.update({words[0]: json.loads(words[1])}),
            "REFUSALS": lambda: json.dumps(strict.refusals),
            "ANSWERS": lambda: json.dumps(aws_front.shown(strict.steering.chosen(zones.get_hosted_zone(*words)))),
            "HOLD": lambda: Delay.hold(words == ["on"]),
            "HELD": lambda: json.dumps([each.name for each in Delay.held]),
            "RELEASE": lambda: Delay.release(int(*words)),
            "RACE": lambda: race(*words),
            "FAULT": lambda: fail(front, *words),
        }[order]
        # Other tests go on with the same server.
        try:
            answer = carry_out()
        except Exception as error:
            answer = f"failed: {error!r}"
        print(answer or 0, flush=True)


main()
